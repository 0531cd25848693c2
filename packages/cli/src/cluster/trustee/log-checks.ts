import { isDeepStrictEqual } from "node:util";
import {
  type LogFiles,
  planRestart,
  type RestartPlan,
  readHalt,
  readSurvey,
  roomInRestartBlock,
  type Survey,
  whyUnready,
} from "@quorate/bft-mode/ordering";
import type { Charter, PeerId } from "@quorate/core";
import { COMMAND } from "../../shell/command-name.ts";
import { CliError } from "../../shell/failure.ts";
import type { Output } from "../../shell/terminal.ts";
import type { ClusterAccess } from "../access/cluster-access.ts";

/**
 * Maximum age of a node's stored status, beyond which it is treated as missing. A running node
 * stores its status every 2 s.
 */
const STATUS_AGE_MS_MAX = 15_000;

/** The minimum number of trustees that tolerates one Byzantine node. */
const TRUSTEES_MIN = 4;

/**
 * A restart of the BFT log puts all pending charters into one block. An ordinary charter must leave
 * room there for this many more charters: one for the restart, and two to correct it.
 */
const RESTARTS_RESERVED = 3;

export const LOSS =
  "too many block journals are lost or missing, so the newest final blocks may be lost too";

/** @throws CliError */
export function logOf({ log }: ClusterAccess): LogFiles {
  if (log !== undefined) return log;
  throw new CliError("this cluster runs in etcd mode, so it has no consensus log");
}

function freshStatus(log: LogFiles): Survey | null {
  const status = readSurvey(log.blocks);
  return status !== null && Date.now() - status.atMs <= STATUS_AGE_MS_MAX ? status : null;
}

/** @throws CliError */
export function statusOf(cluster: ClusterAccess): Survey {
  const status = freshStatus(logOf(cluster));
  if (status !== null) return status;
  throw new CliError(
    "this trustee's node has reported no recent status: start it with this release, and repeat the command",
  );
}

export function nameOf(
  peer: PeerId,
  { config }: ClusterAccess,
  proposed: readonly Charter[] = [],
): string {
  const charters = [...proposed, ...config.signed.map(({ charter }) => charter)];
  return charters.flatMap(({ byPeerId }) => byPeerId.get(peer)?.nodeId ?? []).at(-1) ?? peer;
}

/**
 * The plan for restarting the halted BFT log, as this node would propose it.
 * @throws CliError unless this node is halted
 */
export function ownPlan(next: Charter, cluster: ClusterAccess): RestartPlan {
  const status = statusOf(cluster);
  if (readHalt(logOf(cluster).blocks) === null || !status.nodes.get(status.self)?.isHalted)
    throw new CliError(`this node still signs blocks: run ${COMMAND} log halt first`);
  return planRestart(status, next);
}

/**
 * Refuses to shrink a BFT cluster below `TRUSTEES_MIN`. A cluster that is already too small may
 * still make any other change.
 * @throws CliError
 */
export function checkLogSize({ trustees }: Charter, { log, config }: ClusterAccess): void {
  const shrinks = trustees.length < config.set.trustees.length;
  if (log !== undefined && shrinks && trustees.length < TRUSTEES_MIN)
    throw new CliError(
      `BFT mode needs four trustees: with ${trustees.length}, one Byzantine node can fork the log. Add a trustee first, or swap one with ${COMMAND} trustee replace NAME CARD`,
    );
}

/**
 * Refuses a new charter if the consensus log lags too far behind the contract, because a restart
 * must fit all charters that the log lacks into one block.
 * @throws CliError
 */
export function checkPendingCharters(next: Charter, { log, config }: ClusterAccess): void {
  if (log === undefined) return;
  const pending = config.signed.slice(log.state.head()?.charters.length ?? 1);
  const needed = next.restart === undefined ? 1 + RESTARTS_RESERVED : 1;
  if (roomInRestartBlock(pending, next) >= needed) return;
  throw new CliError(
    `this node's log is ${pending.length} charters behind the contract, and one block must hold them all if the log restarts. Let the log catch up first: ${COMMAND} log status shows what it waits for`,
  );
}

/**
 * Checks a charter that restarts the BFT log. A trustee signs it only if its own node agrees on the
 * log's last block.
 * @throws CliError
 */
export function checkRestart(charter: Charter, out: Output, cluster: ClusterAccess): void {
  if (charter.restart === undefined) return;
  const { restart, missing, signersLacking, mayLoseBlocks } = ownPlan(charter, cluster);
  const names = missing.map((peer) => nameOf(peer, cluster, [charter])).join(", ");
  if (!isDeepStrictEqual(restart, charter.restart))
    throw new CliError(
      `the proposal restarts the log after block ${charter.restart.height} (${charter.restart.hash}), but this node finds block ${restart.height} (${restart.hash}). Wait until ${COMMAND} log status shows all at one block, or propose the restart again`,
    );
  if (signersLacking > 0)
    throw new CliError(
      `the restarted log could not produce blocks: it needs ${signersLacking} more of ${names}, halted and caught up. Those trustees must start their nodes and run ${COMMAND} log halt`,
    );
  if (missing.length > 0) out.warn(`the restart goes ahead without ${names}`);
  if (mayLoseBlocks) out.note(out.style.bad(`WARNING: ${LOSS}`));
}

/**
 * Why a fully approved charter should not be sent to the contract yet, or null if no reason is
 * known.
 */
export function whyHeldBack(charter: Charter, out: Output, { log }: ClusterAccess): string | null {
  if (log === undefined || charter.restart !== undefined) return null;
  const status = freshStatus(log);
  if (status === null) {
    out.warn(
      "this trustee's node has reported no recent status, so it is unknown whether the next trustees are ready",
    );
    return null;
  }
  // Skip the readiness check while halted: before a restart, lost trustees may have to be replaced.
  return status.nodes.get(status.self)?.isHalted ? null : whyUnready(charter, status);
}
