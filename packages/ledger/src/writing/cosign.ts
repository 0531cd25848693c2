import type { Charter, Trustee } from "@quorate/core";
import type { Clock, VoteSigner } from "@quorate/core/ports";
import { cosignerKey } from "../documents.ts";
import { cosignNote, type NoteSignature } from "../tlog/note.ts";

/** A trustee's cosignature of a checkpoint's text, which the caller has verified. */
export function cosignCheckpoint(
  text: string,
  trustee: Trustee,
  charter: Charter,
  { signer, clock }: { readonly signer: VoteSigner; readonly clock: Clock },
): NoteSignature {
  const seconds = Math.floor(clock.nowMs() / 1_000);
  return cosignNote(text, cosignerKey(trustee, charter), (bytes) => signer.sign(bytes), seconds);
}
