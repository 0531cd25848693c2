import { framePartsOf, type TxId } from "@quorate/core";
import { recoverSigner } from "@quorate/evm";
import { createVoteSigner } from "@quorate/platform/crypto";
import { memoryLogger, memoryMetrics, realClock, txIdOf } from "@quorate/testkit";
import { concat, keccak256, toHex } from "viem";
import {
  type Block,
  faultsOf,
  hashOf,
  quorumSizeOf,
  signedText,
} from "../../../../packages/bft-mode/src/consensus/messages.ts";
import { applyBlock } from "../../../../packages/bft-mode/src/ordering/replicated/apply-block.ts";
import { NO_MARKS } from "../../../../packages/bft-mode/src/ordering/replicated/clocks.ts";
import { formatPayload } from "../../../../packages/bft-mode/src/ordering/replicated/payload.ts";
import { ReplicatedTally } from "../../../../packages/bft-mode/src/ordering/replicated/tally.ts";
import { LogLedger } from "../../../../packages/bft-mode/src/ordering/reports/log-ledger.ts";
import { OwnSnapshots } from "../../../../packages/bft-mode/src/ordering/snapshots/own-snapshots.ts";
import { withOwnSignature } from "../../../../packages/bft-mode/src/ordering/snapshots/signatures.ts";
import { BlockStore } from "../../../../packages/bft-mode/src/ordering/storage/block-store.ts";
import { StateStore } from "../../../../packages/bft-mode/src/ordering/storage/state-store.ts";
import { confirmationBy } from "../../../sim/bft-mode/lib/signed-reports.ts";
import { recordKey } from "../check/judge.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { chunksOf, membersOf, votesOn } from "../cluster/trustees.ts";
import { type Hex, jsonRpc } from "../json-rpc.ts";

export const MADE_VALUE = 7n;
/** A saturated log has about so many new ids in a block. */
const BLOCK_IDS = 100;
/** Results are confirmed after the next snapshot, as on any chain whose finality takes seconds. */
const FINALITY_BLOCKS = 40;
/** The place of `_records` in the 64-bit recorder's storage. */
const RECORDS_SLOT = 3;
const RECORDS_A_REQUEST = 2_000;

export const madeId = (index: number): TxId => txIdOf(`old-${index}`);

/** A trustee's replicated state in a folder. It takes every signature for valid. */
export async function openState(cluster: Cluster, directory: string) {
  const { set: first } = cluster;
  const nodes = membersOf(cluster);
  const { chainId, contractAddress: contract } = cluster.place.chain;
  const verify = (): boolean => true;
  const deps = {
    first,
    self: nodes[0].peerId,
    signer: nodes[0].signer,
    signerOf: createVoteSigner,
    verify,
    recover: recoverSigner,
    domain: { chainId, contract },
    clock: realClock,
    logger: memoryLogger(),
    metrics: memoryMetrics(),
    tell: () => {},
  };
  const state = new StateStore(directory);
  const tally = new ReplicatedTally(first, state, deps);
  const ledger = await LogLedger.load({ ...deps, store: { state, tally } });
  const commit = (): void => {
    state.db.begin();
    ledger.save();
    state.putHead(tally.head);
    state.db.commit();
  };
  return { deps, state, tally, ledger, commit };
}

/**
 * Writes `log.db` and `state.db` of a cluster whose nodes do not run. Every trustee votes on every id,
 * and each result is confirmed unless `isDelivered` is false. The product's code executes each block once and takes the snapshots.
 * The trustees' keys sign votes, blocks and snapshots. No block is pruned.
 * @returns the last block's height
 */
export async function makeLog(
  cluster: Cluster,
  directory: string,
  ids: number,
  { signal, isDelivered = true }: { readonly signal: AbortSignal; readonly isDelivered?: boolean },
): Promise<number> {
  const { deps, state, tally, ledger, commit } = await openState(cluster, directory);
  const { first, verify } = deps;
  const nodes = membersOf(cluster);
  const blocks = new BlockStore(directory);
  const yieldTurn = async (): Promise<void> => {};
  const own = new OwnSnapshots({ ...deps, state, tally, ledger, blocks, commit, yieldTurn });

  const batches = chunksOf(
    Array.from({ length: ids }, (_, i) => madeId(i)),
    BLOCK_IDS,
  );
  const witnesses = nodes.slice(0, faultsOf(nodes.length) + 1);
  const height = batches.length + (isDelivered ? FINALITY_BLOCKS : 0);
  for (let at = 0; at < height; at++) {
    const opened = (batches[at] ?? []).map((txId) => ({ txId, value: MADE_VALUE }));
    const votes = [...votesOn({ set: first, nodes, verify }, opened).values()].flat();
    const index = at - FINALITY_BLOCKS;
    const confirmed = isDelivered ? (batches[index] ?? []) : [];
    const confirmations = (confirmed.length > 0 ? witnesses : []).map((node) => {
      const place = { txHash: keccak256(toHex(index)), blockNumber: String(index) };
      return confirmationBy(node, tally, confirmed, [{ ...place, count: confirmed.length }]);
    });
    const block = {
      height: at + 1,
      parent: tally.head.hash,
      proposer: nodes[at % nodes.length].peerId,
      rejoins: [],
      payload: formatPayload({
        timeMs: Date.now(),
        state: tally.head.stateHash,
        parts: framePartsOf(votes, verify).map((part) => ({ part })),
        evidence: [],
        marks: NO_MARKS,
        confirmed: [],
        signed: { timers: [], confirmations },
        charter: null,
      }),
    };
    if (!tally.isValid(block, Date.now())) throw new Error(`made block ${at + 1} is not valid`);
    blocks.append({ block, statements: commitsOn(block, first.fingerprint, nodes) });
    applyBlock(block, { state, tally, ledger });
    if (!own.isDue) continue;
    await own.take();
    const signed = nodes.reduce(
      (snapshot, { peerId: self, signer }) => withOwnSignature(snapshot, { first, self, signer }),
      own.held.at(-1),
    );
    own.update(signed);
    commit();
    await realClock.sleep(0, { signal });
  }
  commit();
  state.db.close();
  blocks.close();
  return tally.head.height;
}

function commitsOn(block: Block, log: string, nodes: ReturnType<typeof membersOf>) {
  const { height } = block;
  return nodes.slice(0, quorumSizeOf(nodes.length)).map(({ peerId: from, signer }) => {
    const one = {
      type: "COMMIT",
      height,
      round: 1,
      hash: hashOf(block),
      prepared: 0,
      from,
    } as const;
    const signature = signer.sign(Buffer.from(signedText(log, one)));
    return { ...one, signature: Buffer.from(signature).toString("base64") };
  });
}

/** Writes the made results straight into the contract's storage, because nodes look for them there. */
export async function recordMadeResults({ places }: Cluster, ids: number): Promise<void> {
  const { rpcUrl, contract, clusterId } = places;
  const word = (value: bigint | number): Hex => toHex(value, { size: 32 });
  const record = word((1n << 128n) | (contract.blockNumber << 64n) | MADE_VALUE);
  const slotOf = (index: number): Hex =>
    keccak256(concat([recordKey(clusterId, madeId(index)) as Hex, word(RECORDS_SLOT)]));
  for (const some of chunksOf([...Array(ids).keys()], RECORDS_A_REQUEST)) {
    const calls = some.map((id) => ({
      jsonrpc: "2.0",
      id,
      method: "anvil_setStorageAt",
      params: [contract.address, slotOf(id), record],
    }));
    const headers = { "content-type": "application/json" };
    const response = await fetch(rpcUrl, { method: "POST", headers, body: JSON.stringify(calls) });
    const text = await response.text();
    if (!response.ok || text.includes('"error"'))
      throw new Error(`Anvil refused to store records: ${text.slice(0, 300)}`);
  }
  await jsonRpc(rpcUrl, "evm_mine", []);
}
