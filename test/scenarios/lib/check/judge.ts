import { createPublicKey, verify } from "node:crypto";
import { encodeAbiParameters, keccak256, stringToHex } from "viem";
import { messageBy, readProofJson, readVote } from "../../../kit/signed-bytes.ts";
import { DUPLICATE, type Found, RECORDED } from "./find.ts";

// Shares no code with the product: signatures by node:crypto over bytes that signed-bytes.ts writes down again, the contract's
// keys from the contract's own comment. It is told what was offered and answered, and finds the rest itself.

/** What is known of a run from outside of the cluster. */
export interface Truth {
  readonly clusterId: string;
  /** Fingerprint of the first charter: votes of its epoch are under no other. */
  readonly charter: string;
  readonly threshold: number;
  /** By node id: peer id, and key as 64 hexadecimal digits. */
  readonly trustees: ReadonlyMap<string, { readonly peerId: string; readonly key: string }>;
  /** Trustees in the harness's hand: they may be accused. */
  readonly suspects: ReadonlySet<string>;
  /** Those of them that broke the rules, and whom a proof may hit; each must be banned. */
  readonly guilty: ReadonlySet<string>;
  /** What honest trustees voted, by transaction. */
  readonly values: ReadonlyMap<string, string>;
  /** Transactions that must end aborted. */
  readonly mustAbort: ReadonlySet<string>;
  /** `txId/nodeId` to value: every vote that was answered RECORDED. */
  readonly accepted: ReadonlyMap<string, string>;
  /** A second trustee has taken over the delivery. The contract must still record each value once. */
  readonly maySendTwice: boolean;
  /** Transactions that somebody else signed with the sender's key. Null: nobody did, and the chain was calm. */
  readonly foreignHashes: readonly string[] | null;
}

/** A run of which nothing special is known: nobody is guilty, nothing may abort, the chain was calm. */
export const INNOCENCE: Omit<Truth, "clusterId" | "charter" | "threshold" | "trustees"> = {
  suspects: new Set(),
  guilty: new Set(),
  values: new Map(),
  mustAbort: new Set(),
  accepted: new Map(),
  maySendTwice: false,
  foreignHashes: null,
};

export type CheckReport = ReturnType<typeof judge>;

const DOMAIN = keccak256(stringToHex("quorate/record/v1"));
const DECIDED = ["THRESHOLD_REACHED", "SUBMITTED", "CONFIRMED"];

/** The verdict over what was found. Pure. */
export function judge(truth: Truth, found: Found) {
  /** Each breach: the law, a colon, and where. Empty when everything holds. */
  const violations: string[] = [];
  const broken: Broken = (law, text) => void violations.push(`${law}: ${text}`);
  const breaches = (law: string) => violations.filter((text) => text.startsWith(law)).length;
  const spoken = judgeVotes(truth, found, broken);
  judgeDecisions(truth, found, spoken, broken);
  judgeChain(truth, found, broken);
  if (found.forks === null) {
    judgeDatabase(truth, found, broken);
    judgeNonces(truth, found, broken);
  } else for (const height of found.forks) broken("one history", `nodes differ in block ${height}`);
  const bans = judgeBans(truth, found, broken);
  const wanted = [...truth.values.keys()].filter((txId) => !truth.mustAbort.has(txId));
  const recorded = found.logs.filter(({ topic }) => topic === RECORDED).map(({ key }) => key);
  const final =
    found.forks === null
      ? found.submissions.filter(({ state }) => state === "FINALIZED").map(({ tx_id }) => tx_id)
      : wanted.filter((txId) => found.statuses.get(txId) === "CONFIRMED");
  const keys = new Set(wanted.map((txId) => recordKey(truth.clusterId, txId)));
  const figures = {
    transactions: found.statuses.size,
    votes: found.votes.size,
    signaturesVerified: spoken.size,
    acceptedVotes: truth.accepted.size,
    acceptedLost: breaches("accepted vote lost"),
    recordedOnChain: recorded.length,
    /** Recorded twice, or sent a second time in vain. */
    duplicates: breaches("once on the chain"),
    /** Of what was to be decided: not on the chain, and not final in PostgreSQL. */
    missing: keys.difference(new Set(recorded)).size,
    stuck: new Set(wanted).difference(new Set(final)).size,
    bans,
  };
  return { violations, figures, spoken };
}

type Broken = (law: string, text: string) => void;
/** `txId/nodeId` to the value that its signature stands for. */
type Spoken = ReadonlyMap<string, string>;

const txIdIn = (place: string): string => place.split("/")[0] ?? "";

function judgeVotes(truth: Truth, found: Found, broken: Broken): Spoken {
  const keys = new Map([...truth.trustees].map(([id, { key }]) => [id, keyOf(key)]));
  const spoken = new Map<string, string>();
  /** The votes of a frame share one signature. */
  const valid = new Set<string>();
  const isSigned = (nodeId: string, message: Uint8Array, signature: Uint8Array): boolean => {
    const [key, all] = [keys.get(nodeId), `${nodeId}/${message.join()}/${signature.join()}`];
    if (key && !valid.has(all) && verify(null, message, key, signature)) valid.add(all);
    return valid.has(all);
  };
  for (const [place, json] of found.votes) {
    const [txId = "", nodeId = ""] = place.split("/");
    const stored: { readonly value: string } = JSON.parse(json);
    const proof = readProofJson(stored);
    const message = messageBy(proof);
    const vote = message && isSigned(nodeId, message, proof.signature) && readVote(proof.leaf, 256);
    if (!vote) {
      broken("votes are signed", `${place} is not signed by ${nodeId}`);
      continue;
    }
    // A later charter is known here only by its epoch.
    const fitsCharter = (vote.epoch === 1n) === (vote.charter === truth.charter);
    const own = vote.txId === txId && vote.nodeId === nodeId && fitsCharter;
    if (!own || vote.value.toString() !== stored.value)
      broken("votes are signed", `${place} holds a vote on something else`);
    spoken.set(place, vote.value.toString());
  }
  const real = Map.groupBy(spoken, ([place, value]) => `${txIdIn(place)}/${value}`);
  for (const at of new Set([...real.keys(), ...found.counts.keys()])) {
    const [counted, cast] = [Number(found.counts.get(at) ?? 0), real.get(at)?.length ?? 0];
    if (counted !== cast)
      broken("counts are votes", `${at} is counted ${counted}, and has ${cast}`);
  }
  for (const [place, value] of truth.accepted)
    if (spoken.get(place) !== value)
      broken("accepted vote lost", `${place} was answered RECORDED with ${value}`);
  return spoken;
}

function keyOf(hex: string) {
  const x = Buffer.from(hex, "hex").toString("base64url");
  return createPublicKey({ key: { kty: "OKP", crv: "Ed25519", x }, format: "jwk" });
}

function judgeDecisions(truth: Truth, found: Found, spoken: Spoken, broken: Broken): void {
  const byTx = Map.groupBy(spoken, ([place]) => txIdIn(place));
  for (const [txId, status] of found.statuses) {
    const decision = found.decisions.get(txId);
    const wanted = truth.values.get(txId);
    if (DECIDED.includes(status)) {
      const { value }: { value?: string } = JSON.parse(found.records.get(txId) ?? "{}");
      const same = (byTx.get(txId) ?? []).filter(([, one]) => one === value).length;
      if (same < truth.threshold)
        broken("t votes stand behind a decision", `${txId} is ${status} with ${same} votes`);
      if (value !== wanted)
        broken("decisions are what was voted", `${txId} is ${value}, honest voted ${wanted}`);
      if (truth.mustAbort.has(txId)) broken("aborted when it must", `${txId} is ${status}`);
      if (status === "CONFIRMED" && decision !== `SUBMIT:${value}`)
        broken("claims are written once", `${txId} is CONFIRMED and decided ${decision}`);
    }
    if (status === "ABORTED_BYZANTINE") {
      const isAlone = truth.threshold > 1 && byTx.get(txId)?.length === 1;
      if (isAlone && decision !== "ABORT:DOUBLE_VOTING")
        broken("no transaction is aborted without reason", `${txId} has one vote, and ${decision}`);
      if (decision?.startsWith("SUBMIT") === true)
        broken("claims are written once", `${txId} is aborted and decided ${decision}`);
      if (wanted !== undefined && !truth.mustAbort.has(txId))
        broken("no transaction is aborted without reason", `${txId} is ${status}, ${decision}`);
    }
  }
  for (const txId of truth.values.keys()) {
    const status = found.statuses.get(txId);
    const ends = status === "CONFIRMED" || status === "ABORTED_BYZANTINE";
    if (!ends) broken("everything ends", `${txId} is ${status ?? "not in etcd"}`);
  }
}

/** keccak256(abi.encode(keccak256("quorate/record/v1"), clusterId, txId)), as the contract has it. */
export function recordKey(clusterId: string, txId: string): string {
  const types = [{ type: "bytes32" }, { type: "string" }, { type: "string" }] as const;
  return keccak256(encodeAbiParameters(types, [DOMAIN, clusterId, txId]));
}

function judgeChain(truth: Truth, found: Found, broken: Broken): void {
  const nameOf = new Map(
    [...found.statuses.keys()].map((txId) => [recordKey(truth.clusterId, txId), txId]),
  );
  const times = new Map<string, number>();
  for (const { topic, key, value } of found.logs) {
    const txId = nameOf.get(key);
    if (topic === DUPLICATE && !truth.maySendTwice)
      broken("once on the chain", `${txId ?? key} was sent a second time`);
    if (topic !== RECORDED) continue;
    if (txId === undefined) {
      broken("nothing foreign on the chain", key);
      continue;
    }
    times.set(txId, (times.get(txId) ?? 0) + 1);
    const decision = found.decisions.get(txId);
    if (decision !== `SUBMIT:${value}`)
      broken("no effect without a claim", `${txId}: ${value}, decided ${decision}`);
    if (found.statuses.get(txId) === "ABORTED_BYZANTINE")
      broken("no effect of the aborted", `${txId} is recorded`);
  }
  for (const [txId, count] of times)
    if (count > 1) broken("once on the chain", `${txId} is recorded ${count} times`);
  for (const [txId, status] of found.statuses)
    if (status === "CONFIRMED" && !times.has(txId))
      broken("confirmed is on the chain", `${txId} is not recorded`);
}

function judgeDatabase({ clusterId }: Truth, found: Found, broken: Broken): void {
  const rows = new Map<string, Found["submissions"][number]>();
  for (const row of found.submissions) {
    if (rows.has(row.tx_id)) broken("one row a transaction", row.tx_id);
    rows.set(row.tx_id, row);
  }
  for (const [txId, status] of found.statuses) {
    const row = rows.get(txId);
    if (status === "CONFIRMED" && row?.state !== "FINALIZED")
      broken("PostgreSQL agrees", `${txId} is CONFIRMED in etcd and ${row?.state} in PostgreSQL`);
    if (row !== undefined && found.decisions.get(txId) !== `SUBMIT:${row.value}`)
      if (row.state !== "ABORTED") broken("PostgreSQL agrees", `${txId} is queued as ${row.value}`);
  }
  const recording = new Set(found.logs.map(({ key, tx }) => `${key} ${tx}`));
  for (const { tx_id: txId, state, tx } of rows.values())
    if (state === "FINALIZED" && tx !== null)
      if (!recording.has(`${recordKey(clusterId, txId)} ${tx}`))
        broken("PostgreSQL names the recording transaction", `${txId}, ${tx}`);
  if (found.history !== found.votes.size)
    broken("history has every vote", `${found.history} of ${found.votes.size}`);
}

/** Holds every transaction of the sender in a block against what PostgreSQL says of its nonce, and the reverse. */
function judgeNonces({ foreignHashes }: Truth, found: Found, broken: Broken): void {
  const { mined, hidden, slots, nextNonce, usedNonces } = found;
  if (usedNonces < nextNonce)
    broken("every taken nonce is used", `${nextNonce} taken, ${usedNonces} used`);
  const foreign = new Set(foreignHashes?.map((hash) => hash.toLowerCase()));
  const stored = new Set(slots.flatMap(({ hashes }) => hashes));
  for (const [nonce, hash] of mined)
    if (!stored.has(hash) && !foreign.has(hash))
      broken("nothing unknown under the sender's key", `nonce ${nonce}, ${hash}`);
  for (const { nonce, state, hashes } of slots) {
    // Nobody was told of its receipt, so only what the contract holds could decide.
    if (hashes.some((one) => hidden.has(one))) continue;
    const hash = mined.get(nonce);
    const own = hash !== undefined && hashes.includes(hash);
    if (hash === undefined || own !== OWN_ENDS.includes(state))
      broken("a nonce ends as the blocks say", `${nonce} is ${state}, mined ${hash ?? "nothing"}`);
    else if (foreignHashes === null && !GOOD_ENDS.includes(state))
      broken("every nonce ends well", `${nonce} is ${state}`);
  }
}

const GOOD_ENDS = ["FINALIZED_OK", "FINALIZED_CANCEL"];
const OWN_ENDS = [...GOOD_ENDS, "FINALIZED_REVERTED"];

/** @returns each ban in words */
function judgeBans(truth: Truth, found: Found, broken: Broken): readonly string[] {
  const names = new Map([...truth.trustees].map(([id, { peerId }]) => [peerId, id]));
  const nameOf = (peerId: string): string => names.get(peerId) ?? peerId;
  for (const place of found.violations.keys()) {
    const [, peerId = "", type] = place.split("/");
    if (!truth.suspects.has(nameOf(peerId)) && !truth.guilty.has(nameOf(peerId)))
      broken("no honest trustee is accused", `${nameOf(peerId)} of ${type}`);
  }
  for (const nodeId of truth.guilty.difference(new Set(found.bans.keys().map(nameOf))))
    broken("the guilty are banned", nodeId);
  return [...found.bans].map(([peerId, json]) => {
    const { grade, reason }: { grade?: string; reason?: string } = JSON.parse(json);
    const line = `${nameOf(peerId)} ${reason} (${grade})`;
    if (!truth.guilty.has(nameOf(peerId))) broken("no honest trustee is banned", line);
    return line;
  });
}
