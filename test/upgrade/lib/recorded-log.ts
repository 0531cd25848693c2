import { createHash } from "node:crypto";
import {
  addressOf,
  memoryLogger,
  memoryMetrics,
  realClock,
  simVerify,
  simVoteSigner,
  testCluster,
} from "@quorate/testkit";
import { has, type Release } from "./releases.ts";

export const DOMAIN = { chainId: 31_337, contract: addressOf("11") };
export const CLUSTER = {
  ...testCluster({ trustees: 7, threshold: 4, rules: { version: 1 }, signerOf: simVoteSigner }),
  verify: simVerify,
};

const SNAPSHOT_BLOCKS = 20;

/** Independent of the product's own encodings. */
function plain(_key: string, value) {
  if (typeof value === "bigint") return String(value);
  if (typeof value !== "object" || value === null) return value;
  if (Symbol.iterator in value) return [...value];
  return Object.entries(value)
    .filter(([, field]) => field !== undefined)
    .sort(([a], [b]) => (a < b ? -1 : 1));
}

/** A release's tally and ledger, on an empty state. */
export async function openStateMachine(release: Release, directory: string) {
  const { load } = release;
  const { StateStore } = await load("bft-mode/src/ordering/storage/state-store.ts");
  const { ReplicatedTally } = await load("bft-mode/src/ordering/replicated/tally.ts");
  const { LogLedger } = await load("bft-mode/src/ordering/reports/log-ledger.ts");
  const shared = {
    ...CLUSTER,
    domain: DOMAIN,
    signerOf: simVoteSigner,
    clock: realClock,
    logger: memoryLogger(),
    metrics: memoryMetrics(),
  };
  const state = new StateStore(directory);
  const tally = new ReplicatedTally(CLUSTER.set, state, shared);
  const ledger = await LogLedger.load({ ...shared, store: { state, tally } });
  const machine = { state, tally, ledger };
  const apply = has(release, "rules-2")
    ? (await load("bft-mode/src/ordering/replicated/apply-block.ts")).applyBlock
    : (block) => ledger.apply(tally.execute(block));

  let manifest = null;
  /** @returns its root, which is a hash of all its bytes, and the first trustee's signature */
  const snapshot = async (): Promise<string> => {
    const { takeSnapshot } = await load("bft-mode/src/ordering/snapshots/take.ts");
    const { withOwnSignature } = await load("bft-mode/src/ordering/snapshots/signatures.ts");
    const taken = await takeSnapshot(manifest, machine, async () => {});
    manifest = taken.manifest;
    const [{ peerId: self, signer }] = CLUSTER.nodes;
    const { root, signatures } = withOwnSignature(taken, { self, signer, first: CLUSTER.set });
    return `${root} ${signatures[0].signature}`;
  };

  return {
    state,
    tally,
    /**
     * Executes a block if it is valid.
     * @returns "invalid", or a digest of the head, all ids and the ledger. From rules version 2 on
     * the state hash follows, and now and then a snapshot.
     */
    judge: async (block): Promise<string> => {
      if (!tally.isValid(block, JSON.parse(block.payload).timeMs)) return "invalid";
      state.db.begin();
      apply(block, machine);
      ledger.save();
      // Only then do the tables have all rows.
      state.db.commit();
      const head = { ...tally.head, charters: tally.charter.fingerprint };
      const ids = state.db.column("SELECT value FROM tx ORDER BY id");
      const votes = state.db.column("SELECT tx || node FROM vote ORDER BY tx, rowid");
      const text = JSON.stringify([head, ids, votes, await state.ledger.head()], plain);
      const verdict = [createHash("sha256").update(text).digest("hex").slice(0, 16)];
      if (head.stateHash !== undefined) verdict.push(head.stateHash);
      if (head.stateHash !== undefined && head.height % SNAPSHOT_BLOCKS === 0)
        verdict.push(await snapshot());
      return verdict.join(" ");
    },
  };
}
