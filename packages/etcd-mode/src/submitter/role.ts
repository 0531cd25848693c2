import type { Election } from "@quorate/core/ports";
import type { Options, Uses } from "@quorate/engine";

export interface CandidateOptions {
  /** This process's name in leader elections. It must be unique. */
  readonly candidate: string;
  readonly leaseTtlSeconds: number;
}

/** Work that one elected submitter does for the whole cluster. */
export interface Role {
  /** The role's name in messages. */
  readonly name: string;
  readonly electionName: string;
  /** Does the role's work for the duration of one lease. */
  readonly work: (signal: AbortSignal) => Promise<void>;
  /** Stops work that may outlast a lease, before the last lease is released. */
  readonly end?: () => Promise<void>;
  /** Whether this process is copying a long backlog of etcd's history. */
  readonly isCatchingUp: () => boolean;
}

export interface RoleDependencies extends Uses<"logger"> {
  readonly election: Election;
}

/**
 * Campaigns for a role, and does its work once elected. Losing the lease ends the process, except
 * while the history projector is catching up. A catch-up can stall etcd for longer than the lease's
 * TTL, and a restarted process would only repeat it.
 * @throws if the lease is lost
 */
export async function holdRole(
  role: Role,
  { candidate, leaseTtlSeconds }: CandidateOptions,
  { election, logger }: RoleDependencies,
  until: Options,
): Promise<void> {
  const lead = async (lost: AbortSignal): Promise<"stand again" | "done"> => {
    await role.work(AbortSignal.any([lost, until.signal])).catch((error: unknown) => {
      if (!lost.aborted) throw error;
    });
    if (lost.aborted && role.isCatchingUp()) return "stand again";
    await role.end?.();
    if (lost.aborted) throw new Error(`the ${role.name}'s lease was lost`);
    return "done";
  };
  const { electionName } = role;
  while (
    (await election.campaign(electionName, candidate, leaseTtlSeconds, lead, until)) !== "done"
  )
    logger.warn("a leader lease was lost while history was catching up; campaigning again", {
      role: role.name,
    });
}
