import { numberToHex } from "viem";
import { expect, test } from "vitest";
import { eventTopicOf } from "./event-topic.ts";
import { loggedTransferOf } from "./logged-transfer.ts";

const word = (number) => numberToHex(number, { size: 32 });
const asks = { to: numberToHex(2, { size: 20 }), amount: 7n };

test.each([
  ["Deposit(address indexed to, uint256 amount)", [2], [7], asks],
  ["Sold(uint32, address)", [], [7, 2], asks],
  ["Sent(address indexed from, address to, uint64 nonce, uint256 value)", [1], [2, 9, 7], asks],
  ["Sent(address a, address b, uint256 amount)", [], [1, 2, 7], null],
  ["Sent(address to, uint256 amount, uint256 value)", [], [2, 7, 8], null],
  ["Deposit(address, uint256)", [2], [7], null],
  ["Note(bytes32 hash)", [], [7], null],
])("reads recipient and amount of %s only without doubt", (event, topics, data, expected) => {
  const log = {
    topics: [eventTopicOf(event).value, ...topics.map(word)],
    data: `0x${data.map((one) => word(one).slice(2)).join("")}`,
  };
  expect(loggedTransferOf(event, log)).toEqual(expected);
});
