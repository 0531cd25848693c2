import { utf8, verifyEvidenceFile } from "@quorate/core";
import { exportEvidence } from "@quorate/engine";
import { audit, headIn, readText } from "@quorate/ledger";

// What an auditor and a court get from a node. Both simulators end their runs with it.

/** Whether the ledger's checkpoint covers all of its entries. */
export async function isCosigned(ledger) {
  const checkpoint = headIn((await readText(ledger, "checkpoint", {})) ?? "");
  const head = await ledger.head();
  return checkpoint?.size === head?.size && checkpoint?.year === head?.year;
}

/** As `quorate audit` on a copy of the ledger. @returns the problem, or null */
export async function auditProblem(ledger, first, crypto) {
  const { report } = await audit(ledger, { charter: first.fingerprint }, crypto);
  return report.verdict === "PASS" ? null : `${report.verdict}: ${report.problem}`;
}

export async function* violationsIn(store) {
  let after = null;
  do {
    const page = await store.listViolations({ after, limit: 100 });
    yield* page.violations;
    after = page.next;
  } while (after !== null);
}

/** Exports a violation as the node's API does, and verifies the file. @returns the problem, or null */
export async function exportProblem(violation, exporter) {
  const file = await exportEvidence(violation, { ...exporter, yieldTurn: async () => {} });
  const verdict = file.ok ? verifyEvidenceFile(utf8(file.value), exporter.verify) : file;
  return verdict.ok ? null : `${violation.type} on ${violation.txId}: ${verdict.error}`;
}
