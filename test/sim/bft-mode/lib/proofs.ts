import { isArchived } from "@quorate/core";
import { auditProblem, exportProblem, isCosigned, violationsIn } from "../../../kit/proofs.ts";

/** @returns the problem, or null */
export async function auditLedger(world, { now }) {
  const { ledger } = now.log.store.state;
  const isReady = await world.until(async () =>
    (await isCosigned(ledger)) ? null : "the ledger is not cosigned",
  );
  if (!isReady || (await ledger.head()) === null) return null;
  world.count("audits");
  return auditProblem(ledger, world.first, world.keys);
}

/** Exports each violation that the node lists. @returns the failures */
export async function exportAll(world, { now, identity: { peerId, signer } }) {
  const { store, config } = now.node;
  const { ledger } = now.log.store.state;
  const nowMs = Math.floor(world.clock.nowMs());
  const exporter = { store, config, ledger, peerId, signer, verify: world.keys.verify, nowMs };
  const failures = [];
  for await (const violation of violationsIn(store)) {
    const { snapshot } = await store.read(violation.txId);
    const problem = await exportProblem(violation, exporter);
    if (problem !== null) failures.push(problem);
    else world.count(isArchived(snapshot) ? "exports of archived ids" : "exported violations");
  }
  return failures;
}
