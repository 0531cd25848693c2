import { assert, isRecord, utf8 } from "@quorate/core";
import type { AbortOptions, LedgerFiles } from "@quorate/core/ports";
import { audit, FINALITY_MS, type Finding } from "./audit.ts";
import { originOf, policyOf } from "./documents.ts";
import { type Crypto, Fold } from "./fold.ts";
import { headIn, readText, Shard } from "./shard.ts";
import { formatCheckpoint } from "./tlog/checkpoint.ts";
import { cosignNote, formatNote, signNote } from "./tlog/note.ts";
import { headOf } from "./tlog/tree.ts";
import { appendEntries, EMPTY_TAIL } from "./tlog/writer.ts";

type Json = Readonly<Record<string, unknown>>;

/** A tampered ledger, and the entry that the audit must report. */
interface Plant {
  readonly entries: readonly Json[];
  readonly entry: number;
  /** Earlier entries that the change may break too. */
  readonly alsoAt?: readonly number[];
  /**
   * If set, only the entry files are changed, as on a dishonest mirror. Otherwise the writer also
   * signs the tampered ledger, as do all trustees unless `isUncosigned` is set.
   */
  readonly isUnsigned?: true;
  readonly isUncosigned?: true;
  /** If set, the audit also gets the original ledger as its earlier copy. */
  readonly isCompared?: true;
  readonly laterMs?: number;
}

export interface Planted {
  readonly name: string;
  /** Whether the audit failed and reported the right entry. */
  readonly caught: boolean;
  readonly entry: number | null;
  readonly receipt: Finding | null;
}

/** Renumbers the entries, as a careful forger would, and drops references to removed entries. */
function renumber(entries: readonly Json[]): Json[] {
  const moved = new Map(entries.map(({ seq }, index) => [seq, index] as const).reverse());
  return entries.map((entry, seq) => ({
    ...entry,
    seq,
    ...(Array.isArray(entry["votes"]) && {
      votes: entry["votes"].flatMap((old) => moved.get(old) ?? []),
    }),
    ...("violation" in entry && { violation: moved.get(entry["violation"]) }),
  }));
}

/**
 * Builds each tampered variant of the entries.
 * @param threshold returns the threshold of an epoch's charter
 */
function plantsIn(all: readonly Json[], threshold: (epoch: unknown) => number) {
  const find = (what: string, is: (entry: Json) => boolean): readonly [number, Json] => {
    const index = all.findIndex(is);
    if (index < 0) throw new Error(`the newest shard has no ${what} to plant a change in`);
    return [index, all[index] ?? {}];
  };
  const [voteAt, vote] = find("vote", ({ type, placed }) => type === "votes" && placed === false);
  const decisionsIn = (entry: Json): Json[] => [entry["decisions"]].flat().filter(isRecord);
  const isAgreed = (one: Json): boolean => one["disputed"] === false && one["value"] !== null;
  const [resultAt, decided] = find("result", (entry) => decisionsIn(entry).some(isAgreed));
  const result = decisionsIn(decided).find(isAgreed) ?? {};
  const [finalAt, final] = find("final result", ({ type }) => type === "final");
  const [charterAt, charter] = find("charter", ({ type }) => type === "charter");
  const lastAt = all.length - 1;
  const last = all[lastAt] ?? {};
  const other = (value: unknown): string => (value === "1" ? "2" : "1");
  const set = (entry: number, json: Json): Plant => ({ entries: all.with(entry, json), entry });
  const flip = (entry: number): Plant => {
    const type = String(all[entry]?.["type"]).replace(/^./, (letter) => letter.toUpperCase());
    return { ...set(entry, { ...all[entry], type }), isUnsigned: true };
  };
  const placed = (seq: number, body: Json): Json => {
    const step = Number(last["step"]) + 1;
    return { seq, revision: last["revision"], step, placed: true, ...body };
  };
  const append = (body: Json): Plant => ({
    entries: [...all, placed(all.length, body)],
    entry: all.length,
  });
  const filler = { type: "evidence", data: "planted" };
  const swapped = all.toSpliced(voteAt, 2, all[voteAt + 1] ?? {}, vote);
  const forge = (fields: Json): Plant =>
    set(resultAt, {
      ...decided,
      decisions: decisionsIn(decided).map((one) => (one === result ? { ...one, ...fields } : one)),
    });
  // Hide all but t − 1 of the result's votes, so that it falls one short of the threshold.
  const hidden = all
    .slice(0, resultAt)
    .filter(
      (entry) => entry["type"] === "votes" && [entry["txIds"]].flat().includes(result["txId"]),
    )
    .slice(threshold(result["epoch"]) - 1);
  const shown = all.filter((entry) => !hidden.includes(entry));
  // The hidden entries also hold votes on other ids, whose entries may fail first.
  const hiddenIds = hidden.flatMap((entry) => entry["txIds"]);
  const mayBreak = (entry: Json): boolean =>
    [entry, ...decisionsIn(entry)].some(({ txId }) => hiddenIds.includes(txId));
  const terms = isRecord(charter["charter"]) ? charter["charter"] : {};
  const results = [final["results"]].flat().filter(isRecord);
  const accused = { peerId: `12D3KooW${"A".repeat(44)}`, kind: "DOUBLE_VOTING" };
  const unfinished = renumber(all.filter(({ type }) => type !== "final" && type !== "anchor"));
  return {
    "a byte of the first entry": flip(0),
    "a byte of a middle entry": flip(Math.floor(lastAt / 2)),
    "a byte of the last entry": flip(lastAt),
    "an entry left out": { entries: all.toSpliced(voteAt, 1), entry: voteAt },
    "an entry put in": { entries: all.toSpliced(voteAt, 0, vote), entry: voteAt + 1 },
    "two entries swapped": { entries: swapped, entry: voteAt },
    "a later commit put first": set(voteAt, { ...vote, revision: 0 }),
    "a vote hidden by the writer": {
      entries: renumber(shown),
      entry: shown.indexOf(decided),
      alsoAt: shown
        .slice(0, shown.indexOf(decided))
        .flatMap((one, at) => (mayBreak(one) ? at : [])),
    },
    "a vote counted twice": {
      entries: renumber(all.toSpliced(voteAt, 0, { ...vote, placed: true })),
      entry: voteAt + 1,
    },
    "a forged vote": set(voteAt, { ...vote, signature: `${"B".repeat(85)}A==` }),
    "a forged decision": forge({ value: other(result["value"]) }),
    "a decision without votes": forge({ txId: "planted" }),
    "a forged abort": forge({ value: null, reason: "SILENT_FAILURE" }),
    "a forged final result": set(finalAt, {
      ...final,
      results: results.map((one) => ({ ...one, value: other(one["value"]) })),
    }),
    "a forged charter": set(charterAt, { ...charter, charter: { ...terms, validUntil: 1 } }),
    "a ban without evidence": append({ type: "ban", txId: "planted", ...accused }),
    "an older checkpoint": { entries: all.slice(0, -1), entry: lastAt, isCompared: true },
    "a second history": { ...set(lastAt, placed(lastAt, filler)), isCompared: true },
    "an entry that no trustee cosigned": {
      ...append(filler),
      isUncosigned: true,
      isCompared: true,
    },
    "a result that never becomes final": {
      entries: unfinished,
      entry: unfinished.findIndex((entry) =>
        decisionsIn(entry).some(({ value }) => value !== null),
      ),
      laterMs: 2 * FINALITY_MS,
    },
  } satisfies Record<string, Plant>;
}

/** Maximum size of the shard, because it is held in memory and audited twenty times. */
const ENTRIES_MAX = 100_000;
/**
 * A placeholder for the signature of a colluding key, which this test does not have. Only the
 * self-test's own audits accept it.
 */
const COLLUDING = new Uint8Array(64).fill(0xc0);

/**
 * Tests the auditor: tampers with copies of a ledger's newest shard in twenty ways, and audits each
 * copy.
 * @throws Error if the ledger itself does not pass, is too large, or has no final result
 */
export async function selfTest(
  files: LedgerFiles,
  crypto: Crypto,
  options: AbortOptions & { readonly onPlanted?: (planted: Planted) => void } = {},
): Promise<readonly Planted[]> {
  const note = (await readText(files, "checkpoint", options)) ?? "";
  const head = headIn(note);
  if (head === null) throw new Error(`${files.name} has no certified checkpoint`);
  if (head.size > ENTRIES_MAX)
    throw new Error(`the self-test takes ${ENTRIES_MAX} entries at most: run it without a ledger`);
  const original = overlay(files, new Map([["checkpoint", utf8(note)]]));
  const { report } = await audit(original, options, crypto);
  if (report.checkpoint === null || report.verdict !== "PASS")
    throw new Error(`the unchanged ledger does not pass: ${report.problem}`);
  const [fold, all] = [new Fold(crypto), [] as Json[]];
  for await (const { entry } of new Shard(files, head, options).entries(0)) {
    fold.resume(entry);
    all.push(entry.json);
  }
  const thresholdOf = (epoch: unknown): number =>
    [...fold.state.charters.values()].find((one) => one.epoch === epoch)?.threshold ?? 1;
  const verify: Crypto["verify"] = (key, message, signature) =>
    signature.every((byte) => byte === COLLUDING[0]) || crypto.verify(key, message, signature);
  const results: Planted[] = [];
  for (const [name, plant] of Object.entries<Plant>(plantsIn(all, thresholdOf))) {
    const copy = overlay(original, filesOf(plant, fold, report.checkpoint.timeMs));
    const since = plant.isCompared && original;
    const { receipt } = (await audit(copy, { ...options, since }, { ...crypto, verify })).report;
    const entry = receipt?.context.attemptedSequence ?? null;
    const caught = [plant.entry, ...(plant.alsoAt ?? [])].includes(entry ?? -1);
    const planted = { name, caught, entry, receipt };
    results.push(planted);
    options.onPlanted?.(planted);
  }
  return results;
}

function filesOf(plant: Plant, fold: Fold, timeMs: number): Map<string, Uint8Array> {
  const [{ shard }, policy] = [fold.state, policyOf(fold)];
  assert(policy !== null, "a ledger that passes has a policy");
  const entries = plant.entries.map((entry) => utf8(JSON.stringify(entry)));
  const { tail, files } = appendEntries(EMPTY_TAIL, entries);
  const changed = [...files].filter(([path]) => !plant.isUnsigned || path.includes("entries"));
  const tiles = new Map(changed.map(([path, bytes]) => [`${shard.year}/${path}`, bytes]));
  if (plant.isUnsigned) return tiles;
  const text = formatCheckpoint({ origin: originOf(shard), ...headOf(tail.frontier) });
  const seconds = (timeMs + (plant.laterMs ?? 0)) / 1_000;
  const cosigners = plant.isUncosigned ? [] : policy.witnesses;
  const signatures = [
    ...policy.logs.map(({ key }) => signNote(text, key, () => COLLUDING)),
    ...cosigners.map(({ key }) => cosignNote(text, key, () => COLLUDING, seconds)),
  ];
  // Blank the manifest, because its check would catch some changes before the rule under test does.
  const none = new Uint8Array();
  return tiles
    .set("checkpoint", utf8(formatNote({ text, signatures })))
    .set("manifest.jsonld", none);
}

const overlay = (below: LedgerFiles, above: ReadonlyMap<string, Uint8Array>): LedgerFiles => ({
  name: below.name,
  read: async (path, options) => above.get(path) ?? (await below.read(path, options)),
});
