import { type FileHandle, open } from "node:fs/promises";
import { type Bytes32, parseEpoch, parseTxId, parseValue, type TxId } from "@quorate/core";
import type { Outcome, OutcomeJournal } from "@quorate/ports";
import { readExisting, replaceFile } from "@quorate/settings";

/** Whose journal it is. */
export interface JournalOwner {
  /** The fingerprint of the cluster's first charter. */
  readonly cluster: Bytes32;
}

/** Lines that say nothing any more and are kept all the same: 5 MB, written anew in less than a second. */
const OUTDATED_MAX = 100_000;
/** An entry that is forgotten. */
const GONE = "gone";
/** A line with the highest final block at which the contract held what is forgotten. */
const RECORDED = /^# recorded (\d+)$/;

/** Makes an outcome journal for a trustee that was never here before. One that is there stays. */
export async function beginJournal(path: string, { cluster }: JournalOwner): Promise<void> {
  if ((await readExisting(path)) === "") await replaceFile(path, `${cluster}\n`);
}

/**
 * An outcome journal in a text file: the cluster, then a line with an id and `result VALUE EPOCH`, `abort`, `abort EPOCH` (enough
 * trustees of that charter have signed it), `aborted` (for good) or `gone`; the last one of an id counts. `# recorded BLOCK` tells
 * where the contract held what is gone. `open` rejects when a line is none of these.
 */
export function createOutcomeJournal(path: string, owner: JournalOwner): OutcomeJournal {
  const known = new Map<TxId, Outcome>();
  let lines = 0;
  let recordedAt = 0n;
  let isOpen = false;
  let file: FileHandle | null = null;
  /** False after a failed write, which may have left half a line: the next one replaces the file. */
  let isWhole = false;
  let last: Promise<unknown> = Promise.resolve();
  const write = async (added: readonly string[]): Promise<void> => {
    lines += added.length;
    const mustReplace = !isWhole || lines > known.size + OUTDATED_MAX;
    isWhole = false;
    if (mustReplace) {
      const all = [...known].map(([txId, outcome]) => `${txId} ${textOf(outcome)}\n`);
      if (recordedAt > 0n) all.unshift(`# recorded ${recordedAt}\n`);
      await replaceFile(path, `${owner.cluster}\n${all.join("")}`);
      lines = all.length;
      await file?.close();
      file = await open(path, "a", 0o600);
    } else if (added.length > 0) {
      await file?.appendFile(`${added.join("\n")}\n`);
      await file?.datasync();
    }
    isWhole = true;
  };
  const append = async (added: readonly string[]): Promise<void> => {
    if (!isOpen) throw new Error(`the outcome journal ${path} is not open`);
    // One at a time, so that lines are never interleaved.
    const next = last.then(() => write(added));
    last = next.catch(() => {});
    await next;
  };
  return {
    open: async () => {
      for (const [i, line] of (await readLines(path, owner)).entries()) {
        const [, block] = RECORDED.exec(line) ?? [];
        if (block !== undefined) {
          recordedAt = BigInt(block);
          continue;
        }
        const [tx, ...words] = line.split(" ");
        const txId = parseTxId(tx);
        const outcome = outcomeIn(words);
        if (!txId.ok || outcome === undefined)
          throw new Error(
            `outcome journal ${path} is damaged at line ${i + 2}; it tells what this trustee has signed for the contract, so restore it before starting`,
          );
        if (outcome === null) known.delete(txId.value);
        else known.set(txId.value, outcome);
      }
      isOpen = true;
      await append([]);
    },
    get: (txId) => known.get(txId),
    all: () => known,
    get recordedAt() {
      return recordedAt;
    },
    put: (entries) => {
      for (const { txId, outcome } of entries) known.set(txId, outcome);
      return append(entries.map(({ txId, outcome }) => `${txId} ${textOf(outcome)}`));
    },
    remove: (txIds, block) => {
      const gone = txIds.filter((txId) => known.delete(txId)).map((txId) => `${txId} ${GONE}`);
      if (block > recordedAt) {
        recordedAt = block;
        // First: a crash may cut off what follows.
        gone.unshift(`# recorded ${block}`);
      }
      // When it fails, the next `put` writes it.
      append(gone).catch(() => {});
    },
    close: async () => {
      isOpen = false;
      await last;
      await file?.close();
    },
  };
}

/** The whole lines after the first. A crash may have torn the last one: no signature followed from it. */
async function readLines(path: string, { cluster }: JournalOwner): Promise<readonly string[]> {
  const [first, ...lines] = (await readExisting(path)).split("\n");
  if (lines.length === 0)
    throw new Error(
      `the outcome journal ${path} is missing or empty, though this trustee has run before: without it, it could sign the opposite of what it has signed. Put the file back; if it is lost, give the trustee new keys`,
    );
  if (first !== cluster)
    throw new Error(
      `the outcome journal ${path} is not of this cluster: its first line is "${first}", not the first charter's fingerprint ${cluster}. Correct "outcomesFile" or "charter"`,
    );
  return lines.slice(0, -1);
}

function textOf(outcome: Outcome): string {
  if (outcome.kind === "result") return `result ${outcome.value} ${outcome.epoch}`;
  if (outcome.final) return "aborted";
  return outcome.certifiedUnder === undefined ? "abort" : `abort ${outcome.certifiedUnder}`;
}

/** Null for an entry that is forgotten, undefined for no entry at all. */
function outcomeIn([kind, digits, number, ...rest]: readonly string[]): Outcome | null | undefined {
  if (rest.length > 0) return undefined;
  if (kind === "result") {
    const value = parseValue(digits);
    const epoch = parseEpoch(Number(number));
    return value.ok && epoch.ok ? { kind, value: value.value, epoch: epoch.value } : undefined;
  }
  if (kind === "abort" && digits !== undefined && number === undefined) {
    const epoch = parseEpoch(Number(digits));
    return epoch.ok ? { kind, final: false, certifiedUnder: epoch.value } : undefined;
  }
  if (digits !== undefined) return undefined;
  if (kind === GONE) return null;
  if (kind === "abort" || kind === "aborted") return { kind: "abort", final: kind === "aborted" };
  return undefined;
}
