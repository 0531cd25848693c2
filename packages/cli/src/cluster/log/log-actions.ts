import { setTimeout as sleep } from "node:timers/promises";
import { quorumSizeOf } from "@quorate/bft-mode/consensus";
import { readHalt, restartAdvice, stateOfNode, writeHalt } from "@quorate/bft-mode/ordering";
import { checkProposal, progressOf, restartLog } from "@quorate/core";
import { recoverSigner } from "@quorate/evm";
import { COMMAND } from "../../shell/command-name.ts";
import { requireConsent } from "../../shell/consent.ts";
import { CliError, usageError } from "../../shell/failure.ts";
import { fields, table } from "../../shell/table.ts";
import type { Output } from "../../shell/terminal.ts";
import type { ClusterAccess } from "../access/cluster-access.ts";
import { type ProposeOptions, proposeAction } from "../trustee/charter-actions.ts";
import { LOSS, logOf, nameOf, ownPlan, statusOf } from "../trustee/log-checks.ts";

interface RestartOptions extends ProposeOptions {
  readonly without: readonly string[];
  readonly acceptLoss?: boolean | undefined;
}

interface ConsentOptions {
  readonly yes?: boolean | undefined;
}

const POLL_MS = 200;

export async function statusAction(out: Output, cluster: ClusterAccess): Promise<void> {
  const survey = statusOf(cluster);
  const { final, locked, committee, nodes } = survey;
  const { set } = cluster.config;
  const proposed = (await cluster.store.readProposals())
    .map(({ charter }) => charter)
    .filter((charter) => checkProposal(charter, set, cluster.nowSeconds).ok);
  const coming = [set, ...proposed].flatMap(({ byPeerId }) => [...byPeerId.keys()]);
  const rows = Array.from(new Set([...committee, ...coming, ...nodes.keys()]), (peerId) => {
    const node = nodes.get(peerId);
    const guestRole = coming.includes(peerId) ? "learner" : "leaver";
    return {
      nodeId: nameOf(peerId, cluster, proposed),
      peerId,
      role: committee.includes(peerId) ? "trustee" : guestRole,
      state: stateOfNode(node),
      height: node?.height ?? null,
      journal: node === undefined ? null : node.hasJournal ? "kept" : "lost",
    };
  });
  const needed = quorumSizeOf(committee.length);
  const ready = rows.filter(({ role, state }) => role === "trustee" && state === "ready").length;
  const summary = fields([
    ["final", `block ${final.height}`],
    ["locked", locked && `block ${locked.height}`],
    ["signers", `${ready} ready, ${needed} needed`],
  ]);
  const cells = rows.map((row) => [
    row.nodeId,
    row.role,
    row.state,
    String(row.height ?? "-"),
    row.journal ?? "-",
  ]);
  const list = table(["NAME", "ROLE", "STATE", "BLOCK", "JOURNAL"], cells, out.dataStyle.dim);
  const advice = restartAdvice(survey, (peer) => nameOf(peer, cluster, proposed));
  out.answer({ final, locked, ready, needed, nodes: rows, advice }, `${summary}\n\n${list}`);
  if (advice !== null) out.note(`\nThe log is stalled: ${advice}`);
}

export async function haltAction(
  { yes }: ConsentOptions,
  out: Output,
  cluster: ClusterAccess,
): Promise<void> {
  const { blocks } = logOf(cluster);
  const { committee, nodes } = statusOf(cluster);
  // If the node is already halted, keep the halt's epoch. With a newer epoch, the restart that the
  // halt was meant for might not end it.
  if (readHalt(blocks) === null) {
    const ready = committee.filter((peer) => stateOfNode(nodes.get(peer)) === "ready").length;
    if (ready >= quorumSizeOf(committee.length) && yes !== true) {
      const risk = `${ready} trustees can sign blocks, so the log needs no restart, and halting nodes may stop it`;
      const question = "Halt this node anyway?";
      await requireConsent({ risk, question, undone: "nothing is halted", flag: "--yes" }, out);
    }
    writeHalt(blocks, cluster.config.set.epoch);
  }
  await awaitNode(cluster);
  out.answer({ halted: true }, "this node signs no more blocks");
  out.note(`\nLeave it running. Once all are halted, one trustee runs:\n  ${COMMAND} log restart`);
}

export async function resumeAction(
  { yes }: ConsentOptions,
  out: Output,
  cluster: ClusterAccess,
): Promise<void> {
  const { blocks } = logOf(cluster);
  const { store, chain, config, nowSeconds } = cluster;
  const ownName = config.set.byPeerId.get(statusOf(cluster).self)?.nodeId;
  const haltedUnder = readHalt(blocks);
  if (haltedUnder === null) return out.answer({ halted: false }, "this node is not halted");
  if (config.signed.slice(haltedUnder).some(({ charter }) => charter.restart !== undefined))
    throw new CliError(
      "a restart is in force for the log: this node resumes by itself once it has the block that restarts the log",
    );
  for (const { charter, signatures } of await store.readProposals()) {
    if (charter.restart === undefined || !checkProposal(charter, config.set, nowSeconds).ok)
      continue;
    const { approved, complete } = progressOf(
      charter,
      signatures,
      config.set,
      chain.domain,
      recoverSigner,
    );
    const risk = `the restart ${charter.fingerprint} may still come into force, and would drop every later block`;
    if (complete !== null || approved.some((name) => name === ownName))
      throw new CliError(
        `${risk}. Complete it, or wait until it has expired: see ${COMMAND} proposals`,
      );
    if (yes === true) continue;
    const question = "Resume anyway?";
    await requireConsent({ risk, question, undone: "the node stays halted", flag: "--yes" }, out);
  }
  writeHalt(blocks, null);
  await awaitNode(cluster);
  out.answer({ halted: false }, "this node is no longer halted");
}

/**
 * Waits until the running node has applied the stored halt or resume.
 * @throws CliError if the node stops reporting its status
 */
async function awaitNode(cluster: ClusterAccess): Promise<void> {
  for (;;) {
    const { nodes, self } = statusOf(cluster);
    if (nodes.get(self)?.isHalted === (readHalt(logOf(cluster).blocks) !== null)) return;
    await sleep(POLL_MS);
  }
}

export async function restartAction(
  options: RestartOptions,
  out: Output,
  cluster: ClusterAccess,
): Promise<void> {
  const { set, signed } = cluster.config;
  const known = signed.flatMap(({ charter }): string[] => [...charter.byNodeId.keys()]);
  const unknown = options.without.find((name) => !known.includes(name));
  if (unknown !== undefined) throw usageError(`--without: ${unknown} is not a trustee`);
  const { restart, missing, mayLoseBlocks } = ownPlan(set, cluster);
  const awaited = missing
    .map((peer) => nameOf(peer, cluster))
    .filter((name) => !options.without.includes(name));
  if (awaited.length > 0)
    throw new CliError(
      `these trustees are not halted at this node's last block: ${awaited.join(", ")}. Each must start its node and run ${COMMAND} log halt. Watch ${COMMAND} log status, or leave one out with --without NAME`,
    );
  if (mayLoseBlocks && options.acceptLoss !== true)
    throw new CliError(
      `${LOSS}. Bring back another trustee that has its blocks, or give --accept-loss`,
    );
  await proposeAction(
    (current, terms) => restartLog(current, restart, terms),
    options,
    out,
    cluster,
  );
}
