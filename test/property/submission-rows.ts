import type { AttemptKind, SlotState, SubmissionState } from "@quorate/core";
import type { SenderName, SubmissionTx } from "./submission-commands.ts";

/** An item goes again so often; the next time it is put aside. */
export const REQUEUES_MAX = 1;

export interface ModelSender {
  epoch: number;
  next: number;
  frozen: string | null;
}

export interface ModelSlot {
  readonly sender: SenderName;
  readonly nonce: number;
  readonly items: readonly SubmissionTx[];
  readonly attempts: { readonly hash: string; readonly kind: AttemptKind }[];
  state: SlotState;
  mined: string | null;
}

export interface ModelSubmission {
  readonly value: 7 | 8;
  state: SubmissionState;
  /** The name of the batch in which it is signed. */
  batch: string | null;
  slot: ModelSlot | null;
  tries: number;
  confirmed: boolean;
  archived: boolean;
}

export const isOpen = (state: SubmissionState): boolean =>
  state === "QUEUED" || state === "CERTIFIED" || state === "ASSIGNED" || state === "INCLUDED";
export const isLive = ({ state }: ModelSlot): boolean => !state.startsWith("FINALIZED");

export const batchName = (
  items: readonly { readonly tx: string; readonly value: 7 | 8 }[],
): string => `batch ${items.map(({ tx, value }) => `${tx}=${value}`).join(",")}`;
/** The first attempt's name is made of what it signs, so that a wrong batch shows. */
export const signedName = (sender: string, nonce: number, batch: string): string =>
  `signed ${sender} ${nonce} ${batch}`;
export const attemptName = (sender: string, name: string): string => `attempt ${sender} ${name}`;

/** To be signed anew. */
export function queueAgain(row: ModelSubmission): void {
  row.state = "QUEUED";
  row.batch = null;
  row.slot = null;
}

export function viewOf({ nonce, state, items, attempts, mined }: ModelSlot): unknown {
  return { nonce, state, items, attempts, mined: state === "INCLUDED" ? mined : null };
}

/** The attempt that a command means: one of the nonce's own, or one that nobody made. */
export function minedHash({ attempts }: ModelSlot, pick: number): string | null {
  return attempts[pick % Math.max(1, attempts.length)]?.hash ?? null;
}
