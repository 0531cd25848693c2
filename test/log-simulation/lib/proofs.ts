import { makeEvidenceFile, utf8, verifyEvidenceFile } from "@quorate/core";
import { everyCharter } from "@quorate/engine";
import { audit } from "@quorate/ledger";

/** As `quorate audit` on this node's ledger. @returns the problem, or null */
export async function auditLedger(world, { now }) {
  const trusted = { charter: world.first.fingerprint };
  const { report } = await audit(now.log.store.state.ledger, trusted, world.keys);
  world.count("audits");
  return report.verdict === "PASS" ? null : `${report.verdict}: ${report.problem}`;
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
    const input = { ...common, violation, tally: await store.read(violation.txId) };
    const file = makeEvidenceFile(input, (bytes) => identity.signer.sign(bytes), verify);
    const verdict = file.ok ? verifyEvidenceFile(utf8(file.value), verify) : file;
    if (verdict.ok) world.count("exported violations");
    else failures.push(`${violation.type} on ${violation.txId}: ${verdict.error}`);
  }
  return failures;
}
