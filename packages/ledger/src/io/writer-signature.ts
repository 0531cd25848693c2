// A submitter holds no token of the nodes. When its database was restored, it fetches the lost
// entries from them with requests that are signed with its ledger key:
//
//     authorization: Quorate-Writer UNIX_SECONDS.SIGNATURE
//
// A signature covers one tile's path and the time. Tiles never change, so a node or an eavesdropper
// that replays it gets only the tile that was asked for, and only for a minute.

import { type Refusal, refuse } from "@quorate/api";
import { fromBase64, toBase64, utf8, type Verify } from "@quorate/core";
import type { Clock, LedgerFiles, VoteSigner } from "@quorate/core/ports";
import { tileIn } from "../memory-store.ts";
import { readText } from "../shard.ts";
import { parsePolicy } from "../tlog/policy.ts";

const SCHEME = "Quorate-Writer";
const HEADER = new RegExp(`^${SCHEME} (\\d{1,12})\\.([A-Za-z0-9+/]{86}==)$`);
/** How far a signature's time may be from the node's clock. ClockSkew fires long before that. */
const SKEW_SECONDS_MAX = 60;

/** The key also signs checkpoints, whose second line is a number and never a tile's path. */
const signedBytes = (path: string, seconds: number): Uint8Array =>
  utf8(`quorate/ledger-request/v1\n${path}\n${seconds}`);

/** Returns the Authorization header for a file's path. Only a tile gets one. */
export type SignRequest = (path: string) => string | null;

export function signAsWriter(signer: VoteSigner, clock: Pick<Clock, "nowMs">): SignRequest {
  return (path) => {
    if (tileIn(path) === null) return null;
    const seconds = Math.floor(clock.nowMs() / 1_000);
    return `${SCHEME} ${seconds}.${toBase64(signer.sign(signedBytes(path, seconds)))}`;
  };
}

export const isSignedRequest = (header: string): boolean => header.startsWith(`${SCHEME} `);

/** Resolves to null if the ledger's writer has signed the request for this path. */
export type CheckWriter = (path: string, header: string) => Promise<Refusal | null>;

/**
 * Verifies requests with the writer's key in the node's own copy of the ledger, where the file
 * `policy` names it. That is the key under whose checkpoints the node cosigns.
 *
 * Never use this in BFT mode, where the writer's private key is public.
 */
export function writerCheck(
  own: LedgerFiles,
  { verify, clock }: { readonly verify: Verify; readonly clock: Pick<Clock, "nowMs"> },
): CheckWriter {
  const refused = (why: string): Refusal => refuse("SIGNATURE_REFUSED", { why });
  return async (path, header) => {
    const [, time, encoded = ""] = HEADER.exec(header) ?? [];
    const signature = fromBase64(encoded);
    if (time === undefined || signature === null) return refused("it is malformed");
    if (tileIn(path) === null) return refused("it is valid only for a tile");
    const seconds = Number(time);
    if (Math.abs(clock.nowMs() / 1_000 - seconds) > SKEW_SECONDS_MAX)
      return refused(`its time is over ${SKEW_SECONDS_MAX} s off: compare the clocks`);
    const policy = parsePolicy((await readText(own, "policy")) ?? "");
    const key = policy.ok ? policy.value.logs[0]?.key.publicKey : undefined;
    if (key === undefined) return refused("this node's copy of the ledger is empty");
    if (verify(key, signedBytes(path, seconds), signature)) return null;
    return refused("the ledger was written with another key: restore the earlier ledger.keyFile");
  };
}
