import {
  type Charter,
  DEFAULT_RULES,
  LIMITS,
  makeCharter,
  openFrame,
  parseBytes32,
  parseClusterId,
  parseEpoch,
  parseEvmAddress,
  parseNodeId,
  parseTxId,
  parseValue,
  peerIdOf,
  sha256,
  signFrame,
  toBase64,
  unwrap,
  utf8,
} from "@quorate/core";
import type { LedgerStore, VoteSigner } from "@quorate/core/ports";
import { voteClaims } from "./claims.ts";
import { LedgerCopy } from "./copy.ts";
import { cosignerKey, originOf } from "./documents.ts";
import type { Claim } from "./entry.ts";
import type { Crypto } from "./fold.ts";
import { createMemoryLedgerStore } from "./memory-store.ts";
import { cosignNote, formatNote, signNote } from "./tlog/note.ts";

export interface SampleOptions {
  readonly transactions: number;
  /** The number of votes per frame, which share one signature. */
  readonly frameVotes: number;
  readonly signerOf: (seed: Uint8Array) => VoteSigner;
  /** An empty store to write the sample ledger to. Defaults to an in-memory store. */
  readonly store?: LedgerStore;
}

const TIME_MS = Date.UTC(2027, 0, 1);
const address = (byte: number) => unwrap(parseEvmAddress(`0x${String(10 + byte).repeat(20)}`));

/** Builds a certified ledger of a fictional 4-of-5 cluster, whose keys are not secret. */
export async function sampleLedger(options: SampleOptions, crypto: Crypto): Promise<LedgerStore> {
  const keyOf = (name: string): VoteSigner => options.signerOf(sha256(utf8(name)));
  const charter = sampleCharter(keyOf);
  const { clusterId, chainId, fingerprint, epoch, trustees } = charter;
  const store = options.store ?? createMemoryLedgerStore();
  const copy = await LedgerCopy.load(store, crypto);
  let revision = 0;
  const add = (claim: Claim, placed = false): void =>
    void unwrap(copy.offer(claim, { revision: ++revision, step: 0, placed }));
  const shard = { year: 2027, clusterId, charter: fingerprint, chainId, contract: address(0) };
  add({ type: "shard", ...shard, lineage: "", timeMs: TIME_MS, previous: null, before: 0 }, true);
  add({ type: "writer", key: toBase64(keyOf("writer").publicKey) }, true);
  add({ type: "charter", charter: { charter, signatures: [] } }, true);
  const step = Math.min(options.frameVotes, LIMITS.chainBatchMax);
  for (let from = 0; from < options.transactions; from += step) {
    const results = Array.from({ length: Math.min(step, options.transactions - from) }, (_, i) => ({
      txId: unwrap(parseTxId(`sample-${from + i}`)),
      value: unwrap(parseValue(BigInt(from + i))),
    }));
    for (const { nodeId } of trustees) {
      const common = { charter: fingerprint, epoch, nodeId, issuedAtMs: TIME_MS };
      const votes = results.map((result) => ({ ...result, ...common }));
      const frame = signFrame(votes, (message) => keyOf(nodeId).sign(message));
      for (const claim of voteClaims(unwrap(openFrame(frame)).votes, crypto.verify)) add(claim);
    }
    add({ type: "decisions", decisions: results.map((result) => ({ ...result, reason: null })) });
    add({ type: "final", submission: null, results }, true);
    if (copy.isFull) await copy.flush();
  }
  await copy.flush();
  const text = copy.checkpoint();
  const signerAs = (name: string) => (message: Uint8Array) => keyOf(name).sign(message);
  const log = { type: "log", name: originOf(shard), publicKey: keyOf("writer").publicKey } as const;
  const signatures = [
    signNote(text, log, signerAs("writer")),
    ...trustees.map((one) =>
      cosignNote(text, cosignerKey(one, charter), signerAs(one.nodeId), TIME_MS / 1_000),
    ),
  ];
  await store.put("checkpoint", formatNote({ text, signatures }));
  return store;
}

function sampleCharter(keyOf: (name: string) => VoteSigner): Charter {
  const trustees = [1, 2, 3, 4, 5].map((number) => {
    const nodeId = unwrap(parseNodeId(`trustee-${number}`));
    const { publicKey } = keyOf(nodeId);
    return { nodeId, publicKey, peerId: peerIdOf(publicKey), evmAddress: address(number) };
  });
  return unwrap(
    makeCharter({
      clusterId: unwrap(parseClusterId("sample")),
      chainId: 1,
      epoch: unwrap(parseEpoch(1)),
      previous: unwrap(parseBytes32(`0x${"00".repeat(32)}`)),
      threshold: 4,
      trustees,
      rules: DEFAULT_RULES,
      validUntilSeconds: 0,
    }),
  );
}
