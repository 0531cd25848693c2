import { clipText, isRecord } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import { decodeErrorResult, parseAbi } from "viem";
import { recorderAbi } from "../recorder/recorder.generated.ts";
import { parseHex } from "../rpc/hex.ts";
import { printable, type RpcFailure } from "../rpc/json-rpc.ts";

/** What each error means, by its signature. `$1` is its first argument. An amount ends in `units` or `wei`. */
const MEANINGS: Readonly<Record<string, string>> = {
  "CharterNotInForce(bytes32)":
    "the contract has another charter. After a change of charter, this ends when the sender has adopted it",
  // Custom errors of the guard, the consumer kit and its examples.
  "NotRecorded(string)": "the recorder has no result of that id",
  "WrongValue(string,uint256,uint256)": "the recorded result is not the presented one",
  "AlreadySpent(bytes32)": "that KEY is paid already, or the owner has settled it",
  "NotA256BitRecorder(address)": "that contract is not a recorder of 256-bit values",
  "WrongEvent(bytes32)": "the log is not of the event that the consumer accepts",
  "StillHeld(uint256)": "the payment is held until that Unix time",
  "NotHeld(bytes32)": "that log has no hold",
  "NotOwner(address)": "that account is not the guard's owner",
  "NotAGuardian(address)": "that account is not a guardian",
  "NotArmed(address)": "that guardian has paused before, and is not re-armed",
  "NotAnnounced(bytes32)": "the call must be announced first",
  "NotReady(uint256)": "the announced call must wait until that Unix time",
  "InvalidSetting(string)": "the guard refuses that setting's value",
  "MissingApprovals(uint256,uint256)": "the hold has $1 of $2 approvals, and exceeds the allowance",
  "OwnerIsGuardian(address)": "that account cannot be both the owner and a guardian",
  "TransferFailed(address,uint256)":
    "the recipient refuses the coin, or the payer has less than $2 wei",
  // OpenZeppelin Contracts 5.
  "EnforcedPause()": "the contract, or one that it calls, is paused",
  "ExpectedPause()": "the contract is not paused",
  "ReentrancyGuardReentrantCall()": "the contract was called again during its own call",
  "SafeERC20FailedOperation(address)": "that token returns false, or has no code",
  "SafeERC20FailedDecreaseAllowance(address,uint256,uint256)": "the allowance is only $2 units",
  "InsufficientBalance(uint256,uint256)": "the contract has $1 wei, and needs $2 wei",
  "FailedCall()": "a contract that it calls reverts without a reason",
  "FailedInnerCall()": "a contract that it calls reverts without a reason",
  "AddressEmptyCode(address)": "that address has no code",
  "SafeCastOverflowedUintDowncast(uint8,uint256)": "the number does not fit in $1 bits",
  "OwnableUnauthorizedAccount(address)": "that account is not the contract's owner",
  "AccessControlUnauthorizedAccount(address,bytes32)": "that account lacks that role",
  "ERC20ExceededCap(uint256,uint256)": "the token's supply would exceed its cap of $2 units",
  // The token errors of ERC-6093. Those for an invalid address, such as a sender or receiver, are
  // added below.
  "ERC20InsufficientBalance(address,uint256,uint256)":
    "that account has $2 units, and needs $3 units",
  "ERC20InsufficientAllowance(address,uint256,uint256)":
    "that account may spend $2 units, and needs $3 units",
  "ERC721NonexistentToken(uint256)": "there is no such token",
  "ERC721IncorrectOwner(address,uint256,address)": "the token's owner is $3",
  "ERC721InsufficientApproval(address,uint256)": "that account may not move the token",
  "ERC1155InsufficientBalance(address,uint256,uint256,uint256)": "it has $2 tokens, and needs $3",
  "ERC1155MissingApprovalForAll(address,address)": "$1 may not move the tokens of $2",
  "ERC1155InvalidArrayLength(uint256,uint256)": "ids and amounts differ in number",
  ...invalid("ERC20", "Spender"),
  ...invalid("ERC721", "Operator", "Owner"),
  ...invalid("ERC1155", "Operator"),
};

function invalid(standard: string, ...parties: readonly string[]): Record<string, string> {
  const entries = ["Sender", "Receiver", "Approver", ...parties].map((party) => [
    `${standard}Invalid${party}(address)`,
    `the token refuses that account as ${party.toLowerCase()}`,
  ]);
  return Object.fromEntries(entries);
}

/**
 * Maximum characters of revert data that are shown: a selector and four words. A contract controls
 * these bytes, and they end up in logs.
 */
const SHOWN_CHARS_MAX = 2 + 8 + 4 * 64;
const DATA_DEPTH_MAX = 3;

/**
 * Describes a revert: a known error with its arguments and meaning, or else the endpoint's message
 * with the revert data.
 */
export function describeRevert(failure: Pick<RpcFailure, "message" | "data">): string {
  const data = revertDataIn(failure.data);
  if (data === null) return failure.message;
  const shown = (text: string): string =>
    text.length > SHOWN_CHARS_MAX ? `${clipText(text, SHOWN_CHARS_MAX)}…` : text;
  try {
    const known = parseAbi(Object.keys(MEANINGS).map((signature) => `error ${signature}`));
    const error = decodeErrorResult({ abi: [...recorderAbi, ...known], data });
    const args = (error.args ?? []).map((arg: unknown) => shown(printable(String(arg))));
    const meaning = Object.entries(MEANINGS)
      .find(([signature]) => signature.startsWith(`${error.errorName}(`))?.[1]
      .replaceAll(/\$(\d)/g, (_, place: string) => args[Number(place) - 1] ?? "");
    return `${error.errorName}(${args.join(", ")})${meaning === undefined ? "" : `: ${meaning}`}`;
  } catch {
    return `${failure.message} (with the bytes ${shown(data)})`;
  }
}

// Finds the revert data in an error. Endpoints put it in `data`, in `data.data`, or in a text such
// as "Reverted 0x…" (Nethermind, Parity).
function revertDataIn(value: unknown, depth = 0): Hex | null {
  if (typeof value === "string") {
    const hex = parseHex(value.replace(/^reverted\s+/i, ""));
    return hex !== null && hex.length >= 10 ? hex : null;
  }
  if (!isRecord(value) || depth === DATA_DEPTH_MAX) return null;
  return revertDataIn(value["data"] ?? value["originalError"], depth + 1);
}
