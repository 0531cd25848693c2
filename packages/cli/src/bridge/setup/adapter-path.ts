// Reads an adapter's path: the origin chain, sender, destination chain and recipient of the one
// application that the adapter serves. Also checks that the filter `source.where` matches that
// path.

import {
  argumentFilterOf,
  bareName,
  type ContractAt,
  eventTopicOf,
  integerOf,
  readMessagePath,
} from "@quorate/bridge/chain";
import { isRecord } from "@quorate/core";
import { check, type DoctorCheck } from "../../doctor/check.ts";
import type { BridgeFile, Tree } from "../bridge-file.ts";

/** The members of the Solidity struct `MessagePath.Path`, in order. */
const MEMBERS = ["origin", "sender", "destination", "recipient"];
const DISPATCH =
  "Dispatch(address indexed sender, uint32 indexed destination, bytes32 indexed recipient, bytes message)";

export const addressOfWord = (word: bigint): string => `0x${word.toString(16).padStart(40, "0")}`;

/** Formats a 32-byte word: as a number if it fits 64 bits, and otherwise as an address. */
export function describeWord(word: bigint | null): string {
  if (word === null) return "missing";
  return word < 2n ** 64n ? String(word) : addressOfWord(word);
}

/** Reads a deployed adapter's path, keyed by member name. Empty if the contract has no path. */
export async function readPath(consumer: ContractAt): Promise<ReadonlyMap<string, bigint>> {
  const path = await readMessagePath(consumer);
  return new Map(Object.entries({ ...path }).map(([member, value]) => [member, BigInt(value)]));
}

/** A constructor's argument, which may be written with or without its underscore. */
export const argumentNamed = (group: Tree, name: string): unknown =>
  Object.entries(group).find(([key]) => bareName(key) === name)?.[1];

/**
 * The adapter's path according to the bridge file's constructor arguments, given as one struct or
 * as separate members. Empty if any member is missing.
 */
export function plannedPath({ bridge }: BridgeFile): ReadonlyMap<string, bigint> {
  const whole = argumentNamed(bridge.arguments, "path");
  const path = new Map<string, bigint>();
  for (const member of MEMBERS) {
    const value = argumentNamed(isRecord(whole) ? whole : bridge.arguments, member);
    const isAddress = typeof value === "string" && /^0x[0-9a-f]{40}$/i.test(value);
    const word = isAddress ? BigInt(value) : integerOf(value);
    if (word === null) return new Map();
    path.set(member, word);
  }
  return path;
}

/**
 * Checks `source.where` for a Hyperlane adapter. The Mailbox logs all applications' messages, so
 * without a filter the trustees pay gas for all of them, and with a wrong filter they silently skip
 * the adapter's own.
 */
export function checkMailboxFilter(
  { bridge: { source }, topic }: BridgeFile,
  path: ReadonlyMap<string, bigint>,
): readonly DoctorCheck[] {
  const dispatch = eventTopicOf(DISPATCH);
  if (path.size === 0 || !dispatch.ok || topic !== dispatch.value) return [];
  const filter = argumentFilterOf(source.event, source.where ?? {});
  const [senders, destinations, recipients] = filter.ok ? filter.value.topics : [];
  const names = (kept: readonly string[] | null | undefined, member: string): boolean =>
    kept?.some((one) => BigInt(one) === path.get(member)) ?? false;
  const keepsRecipient = !recipients || names(recipients, "recipient");
  if (names(senders, "sender") && names(destinations, "destination") && keepsRecipient) return [];
  const sender = addressOfWord(path.get("sender") ?? 0n);
  const where = JSON.stringify({ sender, destination: Number(path.get("destination")) });
  const advice = `write ${where}, with the event ${DISPATCH}`;
  return [
    check(
      "source.where",
      "fail",
      "must match the adapter's messages, and no other sender's",
      advice,
    ),
  ];
}
