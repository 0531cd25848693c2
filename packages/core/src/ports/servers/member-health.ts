import type { AbortOptions } from "../lifecycle.ts";

/** Something that is wrong with one or more of etcd's members. */
export interface MemberFault {
  /** A code for the fault's cause, which selects the advice that an operator is shown. */
  readonly diagnosis: string;
  /** A human-readable description that names the affected members. */
  readonly text: string;
  /**
   * Whether the fault stops votes from being recorded. False if etcd's other members still record
   * them.
   */
  readonly stopsWork: boolean;
}

/** Health checks for the individual servers of a replicated store, such as etcd. */
export interface MemberHealth {
  /**
   * Checks every configured host without changing anything, and lists the most urgent fault first.
   * An unreachable store is reported as a fault, so the call rejects only when it is aborted.
   */
  memberFaults(options?: AbortOptions): Promise<readonly MemberFault[]>;
}
