import { type EvidenceVerdict, parseBytes32, verifyEvidenceFile } from "@quorate/core";
import { verifyEd25519 as verify } from "@quorate/crypto-sodium";
import { loadEvidence } from "@quorate/files";
import { argument, command, repeated } from "../../command.ts";
import { exitCodeIf } from "../../failure.ts";
import { readCharterFile } from "../../signed-files.ts";
import type { Style } from "../../terminal.ts";

export type FileVerdict =
  | ({ readonly file: string; readonly ok: true; readonly pinned: boolean } & EvidenceVerdict)
  | { readonly file: string; readonly ok: false; readonly problem: string };

/** Checks each file, and says of each in one sentence what it proves. */
export const verifyFiles = command({
  about: "check evidence files, with no network and no database",
  inputs: {
    files: argument<readonly string[]>("<file...>", "files as exported"),
    charter: repeated(
      "--charter <hash or file>",
      "a charter that you trust: its fingerprint, or charter.json; may be given several times",
    ),
  },
  examples: [
    "quorate evidence verify tx-1.evidence.json",
    "quorate evidence verify *.evidence.json --charter my-cluster/charter.json",
    "quorate evidence verify tx-1.evidence.json --json | jq -r '.files[0].finding'",
  ],
  notes: `Nobody vouches for the charter inside a file. Without one to compare with, the answer names the
fingerprint under which it holds; with --charter every charter of the file must be one that you
named. Exit code 0: every file is good, 1: one is not.`,
  run: async ({ files, charter }, out) => {
    const pins = await pinsOf(charter);
    const verdicts = files.map((file) => judgeFile(file, pins));
    const ok = verdicts.every((verdict) => verdict.ok);
    const sentences = verdicts.map((verdict) => sentenceOf(verdict, out.dataStyle));
    out.answer({ ok, files: verdicts }, sentences.join("\n"));
    return exitCodeIf(ok);
  },
});

/** The charters that the caller vouches for, by their fingerprints; null when it vouches for none. */
async function pinsOf(charter: readonly string[]): Promise<ReadonlySet<string> | null> {
  const named = charter.map(async (text): Promise<string> => {
    const fingerprint = parseBytes32(text);
    return fingerprint.ok ? fingerprint.value : (await readCharterFile(text)).fingerprint;
  });
  return named.length === 0 ? null : new Set(await Promise.all(named));
}

function judgeFile(file: string, pins: ReadonlySet<string> | null): FileVerdict {
  const bytes = loadEvidence(file);
  return bytes.ok ? judgeBytes(file, bytes.value, pins) : { file, ok: false, problem: bytes.error };
}

/** @param pins fingerprints of the charters that are trusted; null to take the file's own as they are */
export function judgeBytes(
  file: string,
  bytes: Uint8Array,
  pins: ReadonlySet<string> | null,
): FileVerdict {
  const read = verifyEvidenceFile(bytes, verify);
  if (!read.ok) return { file, ok: false, problem: read.error };
  const foreign = read.value.sets.find((set) => pins?.has(set.fingerprint) === false);
  if (foreign !== undefined) {
    const { epoch, fingerprint } = foreign;
    const problem = `its charter of epoch ${epoch} has the fingerprint ${fingerprint}, which is not one that you named`;
    return { file, ok: false, problem };
  }
  return { file, ok: true, pinned: pins !== null, ...read.value };
}

/** One sentence on one file. */
export function sentenceOf(verdict: FileVerdict, style: Style): string {
  if (!verdict.ok) return `${verdict.file}: ${style.bad("NOT GOOD")}: ${verdict.problem}`;
  const { file, grade, finding, pinned, sets } = verdict;
  const proven = finding.replace(/\.$/, "");
  const list = new Intl.ListFormat("en");
  const epochs = list.format(sets.map((set) => `epoch ${set.epoch}`));
  const named = list.format(
    sets.map((set) => `that of epoch ${set.epoch} has the fingerprint ${set.fingerprint}`),
  );
  const holds = pinned
    ? `under the charter of ${epochs}, which you named`
    : `provided that the charter is real: ${named}`;
  return `${file}: ${style.good(`GOOD, ${grade}`)}: ${proven}; ${holds}.`;
}
