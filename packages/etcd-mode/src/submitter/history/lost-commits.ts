/**
 * PostgreSQL has lost something that this process committed. The process's memory is then ahead of
 * the database, so it must exit. A new process rebuilds the rows from etcd and the contract.
 */
export class LostCommitsError extends Error {
  override readonly name = "LostCommitsError";

  /** @param evidence describes which stored value has gone backwards */
  constructor(evidence: string) {
    super(
      `PostgreSQL has lost commits, as after a failover to a replica that lagged, or a restore: ${evidence}. ` +
        "Restart every submitter: it rebuilds the rows from etcd and the contract (docs/operate/recovery.md#postgresql-lost-commits)",
    );
  }
}
