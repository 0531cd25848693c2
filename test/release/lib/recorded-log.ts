import { createHash } from "node:crypto";
import { join } from "node:path";
import {
  addressOf,
  memoryLogger,
  memoryMetrics,
  realClock,
  simVerify,
  simVoteSigner,
  testCluster,
} from "@quorate/testkit";
import type { Release } from "./releases.ts";

export const RECORDED_LOG = join(import.meta.dirname, "..", "fixtures", "0.1.0", "blocks.json.gz");
export const DOMAIN = { chainId: 31_337, contract: addressOf("11") };
export const CLUSTER = {
  ...testCluster({ trustees: 7, threshold: 4, rules: { version: 1 }, signerOf: simVoteSigner }),
  verify: simVerify,
};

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
export async function openStateMachine({ load }: Release, directory: string) {
  const { StateStore } = await load("ordering/src/storage/state-store.ts");
  const { ReplicatedTally } = await load("ordering/src/replicated/tally.ts");
  const { LogLedger } = await load("ordering/src/reports/log-ledger.ts");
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
  state.db.begin();
  return {
    state,
    tally,
    /** Executes a block if it is valid. @returns "invalid", or a digest of the head, all ids and the ledger */
    judge: async (block): Promise<string> => {
      if (!tally.isValid(block, JSON.parse(block.payload).timeMs)) return "invalid";
      ledger.apply(tally.execute(block));
      ledger.save();
      const head = { ...tally.head, charters: tally.charter.fingerprint };
      const ids = state.db.column("SELECT value FROM tx ORDER BY id");
      const votes = state.db.column("SELECT tx || node FROM vote ORDER BY tx, rowid");
      const text = JSON.stringify([head, ids, votes, await state.ledger.head()], plain);
      return createHash("sha256").update(text).digest("hex").slice(0, 16);
    },
  };
}
