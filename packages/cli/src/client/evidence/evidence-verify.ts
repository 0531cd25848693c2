import { type EvidenceVerdict, verifyEvidenceFile } from "@quorate/core";
import * as precharter from "@quorate/legacy/evidence";
import { verifyEd25519 as verify } from "@quorate/platform/crypto";
import { loadEvidence } from "@quorate/platform/files";
import { argument, command, flag, repeated } from "../../shell/command.ts";
import type { CommandContext } from "../../shell/context.ts";
import { CliError, exitCodeIf, messageOf, must, usageError } from "../../shell/failure.ts";
import type { Style } from "../../shell/terminal.ts";
import { fingerprintOfFlag, localCharter, namedCharter } from "./trusted-charters.ts";

export type FileVerdict =
  | ({
      readonly file: string;
      readonly ok: true;
      readonly pinned: boolean;
      /**
       * Set if the pre-charter release exported the file. `sets` then holds trustee sets, not
       * charters.
       */
      readonly precharter?: true;
    } & EvidenceVerdict)
  | {
      readonly file: string;
      readonly ok: false;
      readonly problem: string;
      /**
       * Set if a newer release exported the file. It could not be checked, and may well be valid.
       */
      readonly newer?: true;
      /** Set if the file is consistent, but the user has not said which charters are real. */
      readonly untrusted?: true;
    };

/** The exit code for a file that could not be checked, as for an unfinished `quorate audit`. */
const EXIT_NOT_CHECKED = 2;

/** Verifies each evidence file, and prints one sentence on what it proves. */
export const verifyFiles = command({
  about: "check evidence files, with no network and no database",
  inputs: {
    files: argument<readonly string[]>("<file...>", "files as exported"),
    charter: repeated(
      "--charter <hash or file>",
      "a charter that you trust: its fingerprint, charter.json or cluster.json; may be given several times",
    ),
    config: flag(
      "-c, --config <file>",
      "instead of --charter: trust the charters of this configuration [QUORATE_CONFIG]",
    ),
    setFingerprint: repeated(
      "--set-fingerprint <hex>",
      "a pre-charter trustee set that you trust; may be given several times",
    ),
    cluster: flag(
      "--cluster <file>",
      "a pre-charter cluster.json with the trustee set that you trust",
    ),
  },
  examples: [
    "quorate evidence verify tx-1.evidence.json --config anna/node.json",
    "quorate evidence verify *.evidence.json --charter my-cluster/charter.json",
    "quorate evidence verify old.evidence.json --cluster old-cluster/cluster.json",
    "quorate evidence verify tx-1.evidence.json --charter charter.json --json | jq -r '.files[0].finding'",
  ],
  notes: `The charter inside a file may be forged, so a file is good only if you trust each of its charters.
Without --charter, those are the charters of your configuration, or else of the local cluster.
Exit code 0: every file is good, 1: one is not, 2: one was not checked, as without a readable
charter that you trust, or because it needs a newer release.`,
  run: async ({ files, charter, setFingerprint, cluster }, out, context) => {
    const named = [
      ...(await charterPins(charter).catch(notChecked)),
      ...(await setPins(setFingerprint, cluster).catch(notChecked)),
    ];
    const own = named.length === 0 ? await ownCharters(context).catch(notChecked) : null;
    const verdicts = files.map((file) =>
      own === null ? judgeFile(file, new Set(named)) : requireTrust(judgeFile(file, null), own),
    );
    const ok = verdicts.every((verdict) => verdict.ok);
    const sentences = verdicts.map((verdict) => sentenceOf(verdict, out.dataStyle));
    out.answer({ ok, files: verdicts }, sentences.join("\n"));
    const isAnyBad = verdicts.some((verdict) => !verdict.ok && !isUnchecked(verdict));
    if (!ok && !isAnyBad) return EXIT_NOT_CHECKED;
    return exitCodeIf(ok);
  },
});

/** Exit code 1 accuses the evidence, so a trusted charter that can't be read must not give it. */
function notChecked(cause: unknown): never {
  throw new CliError(messageOf(cause), { exitCode: EXIT_NOT_CHECKED, cause });
}

const isUnchecked = (verdict: FileVerdict): boolean =>
  !verdict.ok && (verdict.newer === true || verdict.untrusted === true);

/** The fingerprints of the charters that the user's own process starts from, or has verified. */
async function ownCharters(context: CommandContext): Promise<ReadonlySet<string>> {
  const first = namedCharter(process.env) ?? (await localCharter(process.env, context));
  if (first === null) return new Set();
  const { createCharterFile } = await import("@quorate/platform/settings");
  const { charters } = await createCharterFile(first.chartersFile).load();
  return new Set([first.fingerprint, ...charters.map(({ charter }) => charter.fingerprint)]);
}

/** A charter that the user has not named is no sign of forgery: it may be another cluster's. */
function requireTrust(verdict: FileVerdict, trusted: ReadonlySet<string>): FileVerdict {
  if (!verdict.ok) return verdict;
  const unknown = verdict.sets.find(({ fingerprint }) => !trusted.has(fingerprint));
  if (unknown === undefined) return { ...verdict, pinned: true };
  const [basis, flags] = verdict.precharter
    ? ["trustee set", "--cluster FILE"]
    : ["charter", "--charter HASH or --charter FILE"];
  const problem = `anyone can make such a file with keys of their own, and its ${basis} of epoch ${unknown.epoch} is not one that you trust. Get that ${basis} from a trustee whom you trust, and give ${flags}`;
  return { file: verdict.file, ok: false, problem, untrusted: true };
}

/** The fingerprints of the charters that the user trusts, from `--charter`. */
async function charterPins(charter: readonly string[]): Promise<readonly string[]> {
  return await Promise.all(charter.map(fingerprintOfFlag));
}

/** The fingerprints of the pre-charter trustee sets in `--set-fingerprint` and `--cluster`. */
async function setPins(
  fingerprints: readonly string[],
  clusterFile: string | undefined,
): Promise<readonly string[]> {
  const pins = fingerprints.map((text) => {
    const digits = /^(?:0x)?([0-9a-f]{64})$/.exec(text.toLowerCase())?.[1];
    if (digits === undefined) throw usageError("--set-fingerprint must be 64 hexadecimal digits");
    return digits;
  });
  if (clusterFile === undefined) return pins;
  return [...pins, precharter.trusteeSetFingerprint(must(precharter.loadClusterFile(clusterFile)))];
}

function judgeFile(file: string, pins: ReadonlySet<string> | null): FileVerdict {
  const bytes = loadEvidence(file, precharter.evidenceFile);
  return bytes.ok ? judgeBytes(file, bytes.value, pins) : { file, ok: false, ...bytes.error };
}

/** @param pins the fingerprints of the trusted charters, or null to accept those in the file */
export function judgeBytes(
  file: string,
  bytes: Uint8Array,
  pins: ReadonlySet<string> | null,
): FileVerdict {
  const isPrecharter = precharter.hasEvidenceMark(bytes);
  const read = (isPrecharter ? precharter.verifyEvidenceFile : verifyEvidenceFile)(bytes, verify);
  if (!read.ok) return { file, ok: false, problem: read.error };
  const foreign = read.value.sets.find((set) => pins?.has(set.fingerprint) === false);
  if (foreign !== undefined) {
    const { epoch, fingerprint } = foreign;
    const problem = `its ${isPrecharter ? "trustee set" : "charter"} of epoch ${epoch} has the fingerprint ${fingerprint}, which is not one that you named`;
    return { file, ok: false, problem };
  }
  return {
    file,
    ok: true,
    pinned: pins !== null,
    ...read.value,
    ...(isPrecharter && { precharter: true }),
  };
}

/** Formats one file's verdict as a sentence. */
export function sentenceOf(verdict: FileVerdict, style: Style): string {
  if (!verdict.ok && isUnchecked(verdict))
    return `${verdict.file}: ${style.warn("NOT CHECKED")}: ${verdict.problem}`;
  if (!verdict.ok) return `${verdict.file}: ${style.bad("NOT GOOD")}: ${verdict.problem}`;
  const { file, grade, finding, pinned, sets } = verdict;
  const proven = finding.replace(/\.$/, "");
  const list = new Intl.ListFormat("en");
  const epochs = list.format(sets.map((set) => `epoch ${set.epoch}`));
  const named = list.format(
    sets.map((set) => `that of epoch ${set.epoch} has the fingerprint ${set.fingerprint}`),
  );
  const basis = verdict.precharter ? "trustee set" : "charter";
  const holds = pinned
    ? `under the ${basis} of ${epochs}, which you named`
    : `provided that the ${basis} is real: ${named}`;
  return `${file}: ${style.good(`GOOD, ${grade}`)}: ${proven}; ${holds}.`;
}
