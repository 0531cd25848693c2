import { concatBytes, equalBytes, hash } from "../bytes.ts";
import { type Charter, makeCharter } from "../charter/charter.ts";
import { DEFAULT_RULES, type DissentPolicy } from "../charter/rules.ts";
import { type NodeId, parseEpoch, parseTxId, parseWideValue } from "../ids.ts";
import { unwrap } from "../result.ts";
import type { TxRecord } from "../tally/tally.ts";
import { openFrame, signFrame, type VoteFrame } from "../vote/frame.ts";
import { type VerifiedVote, type Verify, verifyVote } from "../vote/verify.ts";
import type { SignedVote, Vote } from "../vote/vote.ts";
import { TERMS, trustee } from "./fixtures.ts";

export const TX = unwrap(parseTxId("tx-1"));

/** A quick stand-in for Ed25519: a signature is a hash of the public key and the message. */
export function signAs(publicKey: Uint8Array, message: Uint8Array): Uint8Array {
  return concatBytes(hash(publicKey, message), new Uint8Array(32));
}

export const verify: Verify = (publicKey, message, signature) =>
  equalBytes(signAs(publicKey, message), signature);

/** A charter of the trustees t-1 to t-N. */
export function charter(
  threshold: number,
  count: number,
  {
    epoch = 1,
    policy = "strict-abort" as DissentPolicy,
    version = DEFAULT_RULES.version,
    ...terms
  } = {},
): Charter {
  const trustees = Array.from({ length: count }, (_, i) => trustee(i + 1));
  const rules = { ...DEFAULT_RULES, policy, version };
  const own = { threshold, trustees, rules, epoch: unwrap(parseEpoch(epoch)) };
  return unwrap(makeCharter({ ...TERMS, ...own, ...terms }));
}

export const THREE_OF_FOUR = charter(3, 4);

/** The frame of one vote. "2=7" is t-2's vote for 7, and "2=7!" is a forgery of that vote. */
export function frameOf(text: string, set = THREE_OF_FOUR, change: Partial<Vote> = {}): VoteFrame {
  const [number, value = ""] = text.replace("!", "").split("=");
  const nodeId = `t-${number}` as NodeId;
  const key = (text.endsWith("!") ? undefined : set.byNodeId.get(nodeId)) ?? trustee(255);
  const vote = { txId: TX, nodeId, value: unwrap(parseWideValue(value)), issuedAtMs: 500 };
  const whole = { ...vote, charter: set.fingerprint, epoch: set.epoch, ...change };
  return signFrame([whole], (message) => signAs(key.publicKey, message));
}

/** A vote as a store returns it, unverified. */
export function signed(...args: Parameters<typeof frameOf>): SignedVote {
  return unwrap(openFrame(frameOf(...args))).votes[0] as SignedVote;
}

export function verified(text: string, set = THREE_OF_FOUR, change = {}): VerifiedVote {
  return unwrap(verifyVote(signed(text, set, change), set, verify));
}

export const words = (text: string): string[] => text.split(" ").filter(Boolean);

/** The stored votes of an id, from a text such as "1=7 2=7!". */
export function storedVotes(text: string, set = THREE_OF_FOUR): Map<NodeId, SignedVote> {
  const votes = words(text).map((word) => signed(word, set));
  return new Map(votes.map((one) => [one.vote.nodeId, one]));
}

/** The record of an id that has just opened. */
export const OPENED: TxRecord = {
  epoch: THREE_OF_FOUR.epoch,
  excluded: [],
  openedAtMs: 1_000,
  deadlineAtMs: null,
  value: null,
  unanimous: false,
  thresholdAtMs: null,
  reason: null,
  offenders: [],
  absent: null,
  chain: null,
};
