import { randomUUID } from "node:crypto";
import { link, rename, rm } from "node:fs/promises";
import type { EvidencePage } from "@quorate/api";
import { parseEvidenceId, parseTxId, utf8 } from "@quorate/core";
import { argument, command, flag, flagOr, group, toggle } from "../../shell/command.ts";
import { CliError, codeOf, exitCodeIf } from "../../shell/failure.ts";
import { httpUrl, NODE, parsedBy, wholeNumber } from "../../shell/options.ts";
import { fields, table } from "../../shell/table.ts";
import { paintGrade } from "./grade.ts";
import { judgeBytes, sentenceOf, verifyFiles } from "./evidence-verify.ts";
import { saveFile } from "@quorate/platform/files";

/** Page size of a request for the list of violations. */
const PAGE = 500;

/**
 * Imports the client lazily, so that `evidence verify` loads no module that could reach a network.
 */
const nodeAt = async (url: string | undefined) =>
  (await import("../../shell/clients.ts")).nodeClientFrom(url);

const ID = argument("<id>", "evidence id as listed: TX/PEER/TYPE", (text) => {
  parsedBy(parseEvidenceId)(text);
  return text;
});

type Listed = EvidencePage["evidence"][number];

function typeOf({ type, absence }: Listed): string {
  if (absence === undefined) return type;
  const end = absence.returnedAt === null ? "still absent" : `back at ${absence.returnedAt}`;
  return `${type} × ${absence.missed}, ${end}`;
}

const list = command({
  about: "list recorded violations",
  inputs: {
    tx: flag("--tx <tx>", "only this transaction's", parsedBy(parseTxId)),
    trustee: flag("--trustee <id>", "only this trustee's: its node id or its peer id"),
    history: toggle(
      "--history",
      "list only the submitter's records, in the order in which they were recorded",
    ),
    grouped: toggle("--group-absences", "the same, with one row for each period of absence"),
    limit: flagOr(1_000, "--limit <n>", "maximum number of rows", wholeNumber(1, 100_000)),
    node: NODE,
  },
  examples: [
    "quorate evidence list",
    "quorate evidence list --trustee trustee-4",
    "quorate evidence list --group-absences",
    "quorate evidence list --tx tx-1 --json | jq -r '.evidence[].id'",
  ],
  run: async ({ tx, trustee, history, grouped, limit, node }, out) => {
    const client = await nodeAt(node);
    const view = {
      source: history ? "history" : undefined,
      group: grouped ? "absence" : undefined,
    } as const;
    const found: Listed[] = [];
    let after: string | undefined;
    do {
      const left = Math.min(PAGE, limit - found.length);
      const page = await client.evidence({ after, tx, node: trustee, limit: left, ...view });
      found.push(...page.evidence);
      if (page.lacking !== undefined)
        out.warn(`missed votes that were already purged from etcd are not listed: ${page.lacking}`);
      after = page.next ?? undefined;
    } while (after !== undefined && found.length < limit);
    const more = after !== undefined || found.length > limit;
    const evidence = found.slice(0, limit);
    const style = out.dataStyle;
    const rows = evidence.map((e) => [
      e.detectedAt,
      e.nodeId ?? "-",
      typeOf(e),
      paintGrade(e.grade, style),
      e.id,
    ]);
    const text = table(["DETECTED", "TRUSTEE", "TYPE", "GRADE", "ID"], rows, style.dim);
    out.answer(
      { evidence, more },
      rows.length === 0 ? `no violation is recorded (${client.url})` : text,
    );
    if (more) out.note(`there may be more than these ${evidence.length}; see --limit`);
  },
});

const show = command({
  about: "show one violation and what its evidence proves",
  inputs: { id: ID, node: NODE },
  json: "print one JSON document, with the evidence as stored",
  examples: ["quorate evidence show tx-1/12D3KooW…/DOUBLE_VOTING"],
  run: async ({ id, node }, out) => {
    const detail = await (await nodeAt(node)).evidenceOf(id);
    const style = out.dataStyle;
    const text = fields([
      ["id", detail.id],
      ["trustee", `${style.bold(detail.nodeId ?? "-")} (${detail.peerId})`],
      ["violation", `${detail.type}, ${detail.grade}`],
      ["detected", detail.detectedAt],
      ["finding", detail.finding],
      ["rule", detail.rule],
      ["problem", detail.problem === null ? null : style.bad(detail.problem)],
      ...detail.trusteeSets.map(
        ({ epoch, threshold, trustees, fingerprint }) =>
          ["trustee set", `epoch ${epoch}, ${threshold} of ${trustees}, ${fingerprint}`] as const,
      ),
    ]);
    out.answer(detail, text);
    return exitCodeIf(detail.problem === null);
  },
});

const exportFile = command({
  about: "write a file that proves the violation without the cluster",
  inputs: {
    id: ID,
    file: flag("-o, --out <file>", "file to create; without it the file goes to stdout"),
    force: toggle("-f, --force", "replace the file if it exists"),
    node: flag("-n, --node <url>", "node to ask, which signs the file [QUORATE_NODE]", httpUrl),
  },
  json: "with --out: print one JSON document on what was written",
  examples: [
    "quorate evidence export tx-1/12D3KooW…/DOUBLE_VOTING --out tx-1.evidence.json",
    "quorate evidence list --tx tx-1 --json | jq -r '.evidence[0].id' | xargs quorate evidence export > e.json",
  ],
  run: async ({ id, file, force, node }, out) => {
    const client = await nodeAt(node);
    const text = await client.evidenceFile(id);
    // The node is not trusted, so verify its export before saving it.
    const verdict = judgeBytes(file ?? "stdout", utf8(text), null);
    if (!verdict.ok)
      throw new CliError(`${client.url} exported a file that is not good: ${verdict.problem}`);
    if (verdict.id !== id) throw new CliError(`${client.url} exported ${verdict.id} instead`);
    if (file === undefined) {
      out.data(text.trimEnd());
      return out.note(sentenceOf(verdict, out.style));
    }
    // Write the file atomically. Without `--force` use `link`, which unlike `rename` fails if the
    // file exists.
    const temporary = `${file}.${randomUUID()}.tmp`;
    try {
      await saveFile(temporary, text, { flag: "wx" });
      await (force ? rename : link)(temporary, file);
    } catch (cause) {
      if (codeOf(cause) !== "EEXIST") throw cause;
      throw new CliError(`${file} exists; --force replaces it`, { cause });
    } finally {
      await rm(temporary, { force: true });
    }
    out.answer(verdict, sentenceOf(verdict, out.dataStyle));
  },
});

export const COMMANDS = {
  evidence: group({ list, show, export: exportFile, verify: verifyFiles }),
};
