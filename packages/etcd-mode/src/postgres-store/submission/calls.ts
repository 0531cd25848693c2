import type { AbortOptions, FencedOutcome, Sender, SenderLease } from "@quorate/core/ports";
import { bigintOf, booleanOf, bytesOfHex } from "../row.ts";
import { Database, type Queries } from "../session.ts";

type Options = AbortOptions | undefined;

/** The sender row as locked by the current transaction. */
export interface LockedSender {
  readonly nextNonce: bigint;
  readonly frozen: boolean;
}

const LOCK_SENDER = `
  SELECT next_nonce, frozen FROM sender
  WHERE chain_id = $1 AND address = $2 AND epoch = $3
  FOR UPDATE`;

/** Adds database transactions that run only if the caller's fencing token is still current. */
export class Calls extends Database {
  /**
   * Runs `body` in a transaction that holds the sender's row lock. If the lease belongs to a
   * deposed leader, `body` does not run and the result is "fenced".
   */
  underLease<T>(
    lease: SenderLease,
    options: Options,
    body: (tx: Queries, sender: LockedSender) => Promise<T>,
  ): Promise<T | { readonly kind: "fenced" }> {
    return this.transaction(options, async (tx) => {
      const parameters = [...accountOf(lease), lease.leaderEpoch];
      const [row] = await tx.query("locking the sender", LOCK_SENDER, parameters);
      if (row === undefined) return { kind: "fenced" };
      return body(tx, { nextNonce: bigintOf(row, "next_nonce"), frozen: booleanOf(row, "frozen") });
    });
  }

  /** Like `underLease`, for a call without a result. */
  async fenced(
    lease: SenderLease,
    options: Options,
    body: (tx: Queries, sender: LockedSender) => Promise<unknown>,
  ): Promise<FencedOutcome> {
    const { kind } = await this.underLease(lease, options, async (tx, sender) => {
      await body(tx, sender);
      return { kind: "done" } as const;
    });
    return kind;
  }
}

/** The SQL parameters $1 and $2 that identify a sending account: its chain id and address. */
export function accountOf(sender: Sender): readonly unknown[] {
  return [sender.chainId, bytesOfHex(sender.address)];
}

/** The SQL parameters $1 to $3 that identify a nonce: chain id, sending account and nonce. */
export function slotKey(sender: Sender, nonce: bigint): readonly unknown[] {
  return [...accountOf(sender), nonce];
}
