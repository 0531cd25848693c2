import { isArchived, makeEvidenceFile, utf8, verifyEvidenceFile } from "@quorate/core";
import { everyCharter } from "@quorate/engine";
import { audit, headIn, readText } from "@quorate/ledger";

/** As `quorate audit` on this node's ledger. @returns the problem, or null */
export async function auditLedger(world, { now }) {
  const { ledger } = now.log.store.state;
  const isCosigned = await world.until(async () => {
    const checkpoint = headIn((await readText(ledger, "checkpoint", {})) ?? "");
    const head = await ledger.head();
    return head === null || checkpoint?.size === head.size ? null : "the ledger is not cosigned";
  });
  if (!isCosigned || (await ledger.head()) === null) return null;
  const trusted = { charter: world.first.fingerprint };
  const { report } = await audit(ledger, trusted, world.keys);
  world.count("audits");
  return report.verdict === "PASS" ? null : `${report.verdict}: ${report.problem}`;
}

/** The two limits that docs/reference/evidence.md states. Neither applies to a proof. */
function isExportable({ grade, type, nodeId }, snapshot) {
  if (grade === "PROOF") return true;
  if (snapshot.record === null || isArchived(snapshot)) return false;
  return type !== "SILENT_FAILURE" || !snapshot.record.excluded.includes(nodeId);
}

/** Exports each violation as the node's API does, and verifies the file. @returns the failures */
export async function exportEvidence(world, { now, identity }) {
  const { store, config } = now.node;
  const { verify } = world.keys;
  const failures = [];
  const common = {
    clusterId: config.set.clusterId,
    sets: everyCharter(config),
    exporter: identity.peerId,
    exportedAtMs: Math.floor(world.clock.nowMs()),
  };
  const { violations } = await store.listViolations({ after: null, limit: 100 });
  for (const violation of violations) {
    const tally = await store.read(violation.txId);
    if (!isExportable(violation, tally.snapshot)) continue;
    const input = { ...common, violation, tally };
    const file = makeEvidenceFile(input, (bytes) => identity.signer.sign(bytes), verify);
    const verdict = file.ok ? verifyEvidenceFile(utf8(file.value), verify) : file;
    if (verdict.ok) world.count("exported violations");
    else failures.push(`${violation.type} on ${violation.txId}: ${verdict.error}`);
  }
  return failures;
}
