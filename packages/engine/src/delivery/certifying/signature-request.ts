import {
  type Batch,
  type Bytes32,
  type Charter,
  type EvmAddress,
  type Signature,
  signaturesNeeded,
} from "@quorate/core";

/** How long online trustees have to sign a batch before it is overdue, in ms. */
export const TIMEOUT_MS = 10_000;
/**
 * How long a batch waits once enough trustees are back online, in ms. They must catch up before
 * they can sign.
 */
const CATCH_UP_MS = 30_000;
/** How long a request stays open for slower trustees after its certificate is stored, in ms. */
const STORED_MS = 60_000;

/**
 * - `waiting`: the trustees have not missed a timeout.
 * - `late`: they have missed one, or have refused an id of the batch before.
 * - `lagging`: they missed the last timeout, and trustees that lag explain it.
 * - `stored`: the certificate is stored. The request stays open, so that slower trustees sign too.
 *
 *     waiting ─ noteOverdue ─► late ◄─ noteOverdue ─► lagging
 *     any state ─ noteStored ─► stored ─ storeAgain ─► waiting
 */
export type RequestState = "waiting" | "late" | "lagging" | "stored";

/** Whether enough of the charter's trustees are online to certify the batch. */
export type Attendance = "quorum" | "too few";

/** Why a batch is overdue: too few trustees are online, they lag, or they refuse to sign. */
export type OverdueCause = "offline" | "lag" | "refusal";

export interface RequestStart {
  readonly state: "waiting" | "late";
  readonly attendance: Attendance;
  readonly nowMs: number;
}

/**
 * A batch that the trustees have been asked to sign. Its content never changes: later results go
 * into another batch. All times are on the monotonic clock.
 */
export class SignatureRequest {
  readonly id: Bytes32;
  readonly batch: Batch;
  /** Null if the batch names no valid charter, or does not match its id. */
  readonly charter: Charter | null;
  /**
   * Signatures by that charter's trustees. Those that make up the certificate are verified, but
   * surplus ones may not be.
   */
  readonly signatures = new Map<EvmAddress, Signature>();
  readonly askedMs: number;
  #state: RequestState;
  /** As of the last check. It changes independently of the state. */
  #attendance: Attendance;
  #dueMs: number;

  constructor(id: Bytes32, batch: Batch, charter: Charter | null, start: RequestStart) {
    this.id = id;
    this.batch = batch;
    this.charter = charter;
    this.askedMs = start.nowMs;
    this.#state = start.state;
    this.#attendance = start.attendance;
    this.#dueMs = start.nowMs + TIMEOUT_MS;
  }

  get state(): RequestState {
    return this.#state;
  }

  /** When the batch becomes overdue or, once it is stored, when the request is withdrawn. */
  get dueMs(): number {
    return this.#dueMs;
  }

  /** Whether there are enough signatures for a certificate. */
  get isSigned(): boolean {
    const { batch, charter, signatures } = this;
    return charter !== null && signatures.size >= signaturesNeeded(batch.kind, charter);
  }

  /** If a quorum has just come back online, gives it time to catch up. */
  noteAttendance(attendance: Attendance, nowMs: number): void {
    const hasReturned = this.#attendance === "too few" && attendance === "quorum";
    if (hasReturned) this.#dueMs = nowMs + CATCH_UP_MS;
    this.#attendance = attendance;
  }

  restartTimeout(nowMs: number): void {
    this.#dueMs = nowMs + TIMEOUT_MS;
  }

  /**
   * Call when the timeout has passed without enough signatures. Trustees that were lagging get one
   * more timeout after they catch up, before their silence counts as a refusal.
   * @param isLagging whether lagging trustees explain the missing signatures
   */
  noteOverdue(isLagging: boolean): OverdueCause {
    if (this.#attendance === "too few") {
      this.#state = "late";
      return "offline";
    }
    const wasLagging = this.#state === "lagging";
    this.#state = isLagging ? "lagging" : "late";
    return isLagging || wasLagging ? "lag" : "refusal";
  }

  noteStored(nowMs: number): void {
    this.#state = "stored";
    this.#dueMs = nowMs + STORED_MS;
  }

  /** Call when the results of a stored batch are queued again, and so need their certificate. */
  storeAgain(): void {
    this.#state = "waiting";
  }
}
