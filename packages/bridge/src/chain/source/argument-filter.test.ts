import { encodeEventTopics, parseAbi } from "viem";
import { expect, test } from "vitest";
import { argumentFilterOf, isKept } from "./argument-filter.ts";

const TRANSFER = "Transfer(address indexed from, address indexed to, uint256 value)";
const VAULT = "0x5FbDB2315678afecb367f032d93F642f64180aa3";
const OTHER = `0x${"0b".repeat(20)}`;
const HASH = `0x${"cd".repeat(32)}`;

test.each([
  ["address", VAULT, VAULT],
  ["uint", 7, 7n],
  ["uint256", String(2n ** 255n), 2n ** 255n],
  ["uint8", "0xff", 255],
  ["int16", -2, -2],
  ["bool", false, false],
  ["bytes4", "0xAABBCCDD", "0xaabbccdd"],
  ["bytes32", HASH, HASH],
  ["bytes", "0x01", "0x01"],
  ["string", "größe", "größe"],
])("an indexed %s of %j has the topic that a log has", (type, given, value) => {
  const event = `E(uint256 data, ${type} indexed key, address indexed other)`;
  const [, topic] = encodeEventTopics({ abi: parseAbi([`event ${event}`]), args: { key: value } });
  expect(argumentFilterOf(event, { key: given }).value.topics).toEqual([[topic]]);
});

test("a log is kept if each named argument has one of its values", () => {
  const abi = parseAbi([`event ${TRANSFER}`]);
  const logOf = (from, to) => ({ topics: encodeEventTopics({ abi, args: { from, to } }) });
  const logs = [logOf(OTHER, VAULT), logOf(VAULT, OTHER), logOf(VAULT, VAULT), { topics: [HASH] }];
  const keptBy = (where) => logs.map((log) => isKept(log, argumentFilterOf(TRANSFER, where).value));
  expect(keptBy({ to: VAULT })).toEqual([true, false, true, false]);
  expect(keptBy({ from: VAULT, to: [OTHER, VAULT] })).toEqual([false, true, true, false]);
});

test("neither order nor spelling makes another filter", () => {
  const filter = argumentFilterOf(TRANSFER, { to: [VAULT, OTHER, VAULT], from: OTHER });
  const lower = VAULT.toLowerCase();
  expect(argumentFilterOf(TRANSFER, { from: [OTHER], to: [OTHER, lower] })).toEqual(filter);
  expect(filter.value.text).toBe(`from=${OTHER} to=${OTHER}|${lower}`);
});

test.each([
  [TRANSFER, { recipient: VAULT }, /where.recipient is not an argument .* are: from, to$/],
  [TRANSFER, { value: 1 }, /where.value is not indexed .* are: from, to$/],
  ["Transfer(address,address,uint256)", { to: VAULT }, /names no indexed argument/],
  [
    TRANSFER,
    { to: VAULT.replace(/3$/, "4") },
    /where.to must be an address, with a correct checksum/,
  ],
  [TRANSFER, { to: [VAULT, "0x12"] }, /must be an address/],
  ["E(uint8 indexed id)", { id: 256 }, /fits uint8/],
  ["E(uint256 indexed id)", { id: -1 }, /fits uint256/],
  ["E(uint256 indexed id)", { id: 2 ** 53 }, /in quotes/],
  ["E(uint256 indexed id)", { id: "" }, /whole number/],
  ["E(bytes32 indexed id)", { id: VAULT }, /32 bytes/],
  ["E(bool indexed id)", { id: 1 }, /true or false/],
  ["E(uint256[] indexed id)", { id: 1 }, /only the hash of a uint256\[]/],
  ["E(", { id: 1 }, /^source.event must be/],
])("%s refuses %j", (event, where, message) => {
  expect(argumentFilterOf(event, where).error).toMatch(message);
});
