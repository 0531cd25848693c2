import { writeFileSync } from "node:fs";
import { eventTopicOf } from "@quorate/bridge/chain";
import { expect, test } from "vitest";
import { useScratch } from "../../testing/fixtures.ts";
import { readBridgeFile } from "../bridge-file.ts";
import { checkDeployment } from "./compare.ts";

const [RECORDER, MAILBOX, ISM, SENDER, RECIPIENT] = [1, 2, 3, 4, 5].map(
  (digit) => `0x${String(digit).repeat(40)}`,
);
const EVENT =
  "Dispatch(address indexed sender, uint32 indexed destination, bytes32 indexed recipient, bytes message)";
const PATH = { recipient: RECIPIENT, sender: SENDER, origin: 7, destination: 8 };
const WHERE = { sender: SENDER, destination: 8 };

const hashOf = (signature) => eventTopicOf(signature).value;
const words = (...values) =>
  `0x${values.map((one) => BigInt(one).toString(16).padStart(64, "0")).join("")}`;
/** The views of a QuorateIsm, by their selectors. */
const VIEWS = new Map(
  Object.entries({
    recorder: words(RECORDER),
    clusterId: words(32, 4) + Buffer.from("prod").toString("hex").padEnd(64, "0"),
    sourceChainId: words(1),
    source: words(MAILBOX),
    sourceEvent: hashOf(EVENT),
    path: words(7, SENDER, 8, RECIPIENT),
  }).map(([name, answer]) => [hashOf(`${name}()`).slice(0, 10), answer]),
);
const read = async ({ data }) => VIEWS.get(data) ?? "0x";
const chains = { at: (address) => ({ read, address, block: "latest" }) };
const scratch = useScratch();

async function complaintsOn({ source = {}, given = { path: PATH } }) {
  const bridge = {
    name: "warp",
    source: { chainId: 1, address: MAILBOX, event: EVENT, startBlock: 1, where: WHERE, ...source },
    destination: { chainId: 2, function: "present" },
    arguments: given,
    cluster: { id: "prod", recorder: RECORDER },
    deployment: { address: ISM, block: 1 },
  };
  writeFileSync(scratch("bridge.json"), JSON.stringify(bridge));
  const file = readBridgeFile(scratch("bridge.json"));
  const checks = await checkDeployment({ file, chains, allowances: [] });
  return checks.flatMap(({ level, name }) => (level === "ok" ? [] : [`${level} ${name}`]));
}

test.each([{ path: PATH }, { path_: PATH }, PATH, {}])(
  "an adapter agrees with its file, whose arguments are %j",
  async (given) => {
    expect(await complaintsOn({ given })).toEqual([]);
  },
);

test.each([
  ["arguments.path.origin", { given: { path: { ...PATH, origin: 1 } } }],
  ["arguments.path.recipient", { given: { path: { ...PATH, recipient: SENDER } } }],
  ["source.event", { source: { event: "DispatchId(bytes32 indexed id)", where: undefined } }],
  ["source.where", { source: { where: undefined } }],
  ["source.where", { source: { where: { destination: 8 } } }],
  ["source.where", { source: { where: { ...WHERE, sender: RECIPIENT } } }],
  // The chain's id in place of Hyperlane's domain.
  ["source.where", { source: { where: { ...WHERE, destination: 2 } } }],
  ["source.where", { source: { where: { ...WHERE, recipient: `0x${"0".repeat(64)}` } } }],
])("an adapter's wrong %s fails: %j", async (key, changes) => {
  expect(await complaintsOn(changes)).toEqual([`fail ${key}`]);
});
