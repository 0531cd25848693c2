import { LIMITS } from "@quorate/core";
import type { Sender, SenderLease, SenderState } from "@quorate/core/ports";
import { accountIdOf, refused, type SenderFile } from "./sender-file.ts";

interface AccountRow {
  readonly leader_epoch: bigint;
  readonly next_nonce: bigint;
  readonly frozen_reason: string | null;
  readonly frozen_at_ms: bigint | null;
}

/** The paying accounts. Every method runs inside the caller's transaction. */
export class AccountTable {
  readonly #file: SenderFile;

  constructor(file: SenderFile) {
    this.#file = file;
  }

  get(sender: Sender): SenderState | null {
    const sql = "SELECT * FROM account WHERE id = ?";
    const [row] = this.#file.all<AccountRow>(sql, accountIdOf(sender));
    if (row === undefined) return null;
    const reason = row.frozen_reason;
    return {
      chainId: sender.chainId,
      address: sender.address,
      leaderEpoch: row.leader_epoch,
      nextNonce: row.next_nonce,
      frozen: reason === null ? null : { reason, sinceMs: Number(row.frozen_at_ms) },
    };
  }

  /** The account that this lease grants, or null if the lease is no longer valid. */
  heldBy(lease: SenderLease): SenderState | null {
    const account = this.get(lease);
    return account?.leaderEpoch === lease.leaderEpoch ? account : null;
  }

  put(account: SenderState): void {
    this.#file.run(
      "REPLACE INTO account VALUES (?, ?, ?, ?, ?)",
      accountIdOf(account),
      account.leaderEpoch,
      account.nextNonce,
      account.frozen?.reason ?? null,
      account.frozen?.sinceMs ?? null,
    );
  }

  lead({ chainId, address }: Sender, floor: bigint): SenderLease {
    const before = this.get({ chainId, address });
    const lease = { chainId, address, leaderEpoch: (before?.leaderEpoch ?? 0n) + 1n };
    this.raiseFloor({ nextNonce: floor, frozen: null, ...before, ...lease }, floor);
    return lease;
  }

  /** Stores the account with a next nonce of at least `floor`. */
  raiseFloor(account: SenderState, floor: bigint): void {
    if (floor > account.nextNonce + BigInt(LIMITS.nonceJumpMax))
      throw refused(`nonce ${floor} is more than ${LIMITS.nonceJumpMax} above the next one`);
    this.put({ ...account, nextNonce: floor > account.nextNonce ? floor : account.nextNonce });
  }
}
