import { err, ok, type Result } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import { type AbiEvent, parseAbiItem, toEventSelector } from "viem";

const EXPECTED =
  "must be an event's signature, such as Deposit(address indexed to, uint256 amount). " +
  "Write a struct as a tuple, an enum as uint8 and a contract as address. Anonymous events can't be observed";

const COMMENT = /\/\*.*?\*\/|\/\/[^\n]*/gs;
/** Names that Solidity allows and viem refuses. The topic does not depend on them. */
const SOFT_KEYWORD = /(?<=[\w\])]) (?:defined|error|super|this)(?= ?[,)])/g;

/** The first topic of an event's logs, from its signature or its declaration in Solidity. */
export function eventTopicOf(signature: string): Result<Hex, string> {
  const event = parseEvent(signature);
  return event.ok ? ok(toEventSelector(event.value)) : event;
}

export function parseEvent(signature: string): Result<AbiEvent, string> {
  const bare = signature
    .replaceAll(COMMENT, " ")
    .replaceAll(/\s+/g, " ")
    .replace(/^ ?(event )?/, "")
    .replace(/ ?;? ?$/, "")
    .replace(/^(\w+) \(/, "$1(")
    .replaceAll(SOFT_KEYWORD, "")
    .replaceAll(/\baddress payable\b/g, "address");
  try {
    const declaration: string = `event ${bare}`;
    const item = parseAbiItem(declaration);
    return item.type === "event" ? ok(item) : err(EXPECTED);
  } catch {
    return err(EXPECTED);
  }
}
