import { type Answer, type Checked, type LEDGER_API, refuse } from "@quorate/api";
import type { LedgerFiles, TallyFeed } from "@quorate/core/ports";
import { receiptsDigest } from "../claims.ts";
import { LedgerError } from "../shard.ts";
import { certifiedIn } from "./views.ts";

export interface LedgerRoutes {
  readonly files: LedgerFiles;
  readonly store: Pick<TallyFeed, "readReceipts">;
  /** Called when the stored files contradict their own checkpoint. */
  readonly onDamage: (error: LedgerError) => void;
  /** Returns a tile if it is still in memory, which saves a read of the store. */
  readonly recent?: (path: string) => Uint8Array | null;
}

type Routes = (typeof LEDGER_API)["routes"];
type View<Name extends keyof Routes> = (
  request: Checked<Routes[Name]>,
) => Promise<Answer<Routes[Name]>>;

/** A place in the live feed. */
export interface LivePosition {
  readonly session: string;
  readonly from: number;
}

interface LivePage {
  readonly checkpoint: string;
  readonly events: readonly object[];
  readonly next: LivePosition;
  /** Whether no certified entry follows yet. */
  readonly isLast: boolean;
}

/**
 * The work behind the ledger's routes. Each method takes and returns plain data, or rejects with a
 * `Refusal`, so it can run in another thread than the HTTP server.
 */
export interface LedgerReader {
  readonly file: (path: string) => Promise<Uint8Array | null>;
  /** Returns a tile only if it is in memory. */
  readonly recentTile: (path: string) => Promise<Uint8Array | null>;
  readonly events: View<"events">;
  readonly stateAt: View<"stateAt">;
  readonly discardReceipts: View<"discardReceipts">;
  readonly verifyChain: View<"verifyChain">;
  readonly proof: View<"proof">;
  readonly livePage: (position: LivePosition) => Promise<LivePage>;
}

const EVENTS_MAX = 1_000;
const RECEIPTS_MAX = 10_000;
/**
 * Maximum concurrent store reads for the ledger's files. The submitter's other work shares
 * the same database connections.
 */
const READS_MAX = 3;

export function ledgerReader({ files, store, onDamage, recent }: LedgerRoutes): LedgerReader {
  const lanes = Array.from({ length: READS_MAX }, (): Promise<unknown> => Promise.resolve());
  const file: LedgerReader["file"] = (path) => {
    const turn = (lanes.shift() ?? Promise.resolve()).then(() => files.read(path));
    lanes.push(turn.catch(() => {}));
    return turn;
  };
  const sessionOf = async (name: string) => (await certifiedIn(files)).session(name);
  const damaged = (error: unknown): never => {
    if (!(error instanceof LedgerError)) throw error;
    onDamage(error);
    throw refuse("LEDGER_DAMAGED", { entry: error.at?.entry ?? 0 });
  };
  const events: LedgerReader["events"] = async ({ params, query }) => {
    const certified = await certifiedIn(files);
    const session = certified.session(params.session);
    const { found, next } = await session.scan(query.from ?? 0, query.to ?? Infinity, EVENTS_MAX);
    return { events: found.map(({ entry }) => entry.json), next, checkpoint: certified.note };
  };
  const stateAt: LedgerReader["stateAt"] = async ({ params, query }) =>
    (await sessionOf(params.session)).stateAt(params.sequence, query.from ?? 0);
  const discardReceipts: LedgerReader["discardReceipts"] = async ({ params, query }) => {
    const session = await sessionOf(params.session);
    const page = await session.scan(query.from ?? 0, query.to ?? Infinity, 100, "receipts");
    const kept = page.found.length === 0 ? [] : await store.readReceipts(RECEIPTS_MAX);
    const batches = page.found.flatMap(({ entry: { claim, json } }) => {
      if (claim.type !== "receipts") return [];
      const own = kept
        .filter((one) => one.nodeId === claim.nodeId && one.runStartedAtMs === claim.runStartedAtMs)
        .filter(({ sequence }) => sequence >= claim.first)
        .sort((a, b) => a.sequence - b.sequence)
        .slice(0, claim.count);
      return [{ event: json, receipts: receiptsDigest(own) === claim.digest ? own : null }];
    });
    return { batches, next: page.next };
  };
  const verifyChain: LedgerReader["verifyChain"] = async ({ body }) => {
    const { session, from = 0, to = Infinity } = body;
    try {
      const own = await sessionOf(session);
      // Filter by the nonexistent type "none", so that the scan verifies every entry's hash but
      // parses no entry.
      const { next } = await own.scan(from, to, 1, "none");
      return { ok: true, from, to: next ?? Math.min(to, own.shard.head.size), problem: null };
    } catch (error) {
      if (!(error instanceof LedgerError)) throw error;
      onDamage(error);
      return {
        ok: false,
        from,
        to: error.at?.entry ?? from,
        problem: `entry ${error.at?.entry} is damaged`,
      };
    }
  };
  const proof: LedgerReader["proof"] = async ({ params, query }) => ({
    proof: await (await certifiedIn(files)).proofFile(params.txId, query.to),
  });
  return {
    file,
    recentTile: async (path) => recent?.(path) ?? null,
    events: (request) => events(request).catch(damaged),
    stateAt: (request) => stateAt(request).catch(damaged),
    discardReceipts: (request) => discardReceipts(request).catch(damaged),
    verifyChain,
    proof: (request) => proof(request).catch(damaged),
    livePage: (position) => readLivePage(files, position),
  };
}

async function readLivePage(files: LedgerFiles, position: LivePosition): Promise<LivePage> {
  const { session, from } = position;
  const certified = await certifiedIn(files);
  const own = certified.session(session);
  const { found, next } = await own.scan(from, Infinity, EVENTS_MAX);
  const page = { checkpoint: certified.note, events: found.map(({ entry }) => entry.json) };
  if (next !== null) return { ...page, next: { session, from: next }, isLast: false };
  const { year, size } = own.shard.head;
  const later = certified.shards.find(({ head }) => head.year > year);
  if (later === undefined)
    return { ...page, next: { session, from: Math.max(from, size) }, isLast: true };
  const laterSession = `${later.head.year}${session.slice(4)}`;
  return { ...page, next: { session: laterSession, from: 0 }, isLast: false };
}
