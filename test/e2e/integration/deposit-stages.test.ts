// One table of what can become of a deposit, on real chains. `quorate deposit`, the relay and the
// tracker each read every row, and must agree, although each has its own names for the stages.
import { writeFileSync } from "node:fs";
import { guardCalls, logHashOf, logKeyOf } from "@quorate/bridge/chain";
import { SILENT } from "@quorate/core/ports";
import { observerSchema } from "@quorate/platform/settings";
import { createMetrics, systemClock } from "@quorate/platform/telemetry";
import { scratchFile } from "@quorate/testkit";
import { toHex } from "viem";
import { expect, test } from "vitest";
import { composeChains } from "../../../packages/bridge/src/observer/tracker/chains.ts";
import { composeRelay } from "../../../packages/bridge/src/relay/compose.ts";
import { relayTransaction } from "../../../packages/bridge/src/relay/relay-transaction.ts";
import { REVERTS, useChains } from "../../../packages/bridge/src/relay/testing/stage.ts";
import { quorate } from "../../../packages/cli/src/testing/fixtures.ts";
import { ADAPTERS, setAdapterStage } from "./adapter-stage.ts";

const chains = await useChains();
const { account, rpc } = chains.destination;
const DELAY_SECONDS = 3_600;
const CONSUMERS = {
  "no guard": null,
  "a basic guard": {},
  "an approval guard": {
    guardians: [account(3).address, account(4).address],
    approvalsRequired: 2,
  },
};

const skipDelay = () => rpc("anvil_mine", 2, DELAY_SECONDS + 1);
const pause = ({ bridge }) => bridge.send(guardCalls.pause());
const pay = ({ bridge }, log, attempt = 1) => (bridge.present ?? bridge.pay)(log, attempt);
const mature = async (stage, log) => {
  await pay(stage, log);
  await skipDelay();
};
const holdAndPause = async (stage, log) => {
  await pay(stage, log);
  await pause(stage);
};
/** Records another amount or message under the deposit's key. */
const forge = async (stage, log) => {
  const forged = { ...log, data: stage.forgedData ?? toHex(1n, { size: 32 }) };
  await stage.record(forged, { attempt: 2 });
  return forged;
};
const displace = async (stage, log) => pay(stage, await forge(stage, log), 2);
const forgeAndPay = async (stage, log) => {
  await forge(stage, log);
  await pay(stage, log);
};
const settle = async ({ bridge }, log) => {
  const call = guardCalls.settle(log);
  await bridge.send(guardCalls.announce(call));
  await skipDelay();
  await bridge.send(call);
};
const displaceAndSettle = async (stage, log) => {
  await displace(stage, log);
  await settle(stage, log);
};

const UNRECORDED = { attempt: null };
const LARGE = { amount: 500n };

// The stages are those of the command, the relay and the tracker. A fourth is the tracker's without
// the log, which it needs to ask an adapter.
// biome-ignore format: a table
const CASES = [
  ["not recorded",           "no guard",          UNRECORDED,        null,              "unrecorded unrecorded voting"],
  ["recorded",               "no guard",          {},                null,              "recorded recorded payable"],
  ["paid",                   "no guard",          {},                pay,               "paid paid paid"],
  ["displaced",              "no guard",          UNRECORDED,        displace,          "displaced displaced displaced"],
  // The consumer does not show which of the two recorded logs has spent the key.
  ["recorded and displaced", "no guard",          {},                displace,          "paid paid paid"],
  ["not recorded",           "a basic guard",     UNRECORDED,        null,              "unrecorded unrecorded voting"],
  ["recorded after aborts",  "a basic guard",     { attempt: 3 },    null,              "recorded recorded payable"],
  ["refused by its account", "a basic guard",     { code: REVERTS }, null,              "recorded refused reverts"],
  ["paid",                   "a basic guard",     {},                pay,               "paid paid paid"],
  ["displaced",              "a basic guard",     {},                displace,          "displaced displaced displaced"],
  ["held",                   "a basic guard",     LARGE,             pay,               "held held held"],
  ["past its delay",         "a basic guard",     LARGE,             mature,            "matured recorded payable"],
  ["held and paused",        "a basic guard",     LARGE,             holdAndPause,      "paused paused paused"],
  ["paused before a record", "a basic guard",     UNRECORDED,        pause,             "paused paused voting"],
  ["past its delay",         "an approval guard", LARGE,             mature,            "matured held unapproved"],
  ["displaced",              "an approval guard", {},                displace,          "displaced displaced displaced"],
  ["settled",                "an approval guard", {},                settle,            "paid paid paid"],
  ["displaced and settled",  "an approval guard", {},                displaceAndSettle, "paid paid paid"],
  ["not recorded",           "an ISM",            UNRECORDED,        null,              "unrecorded unrecorded voting"],
  ["recorded",               "an ISM",            {},                null,              "recorded recorded payable"],
  ["attested",               "an ISM",            {},                pay,               "paid paid paid"],
  ["displaced",              "an ISM",            UNRECORDED,        displace,          "displaced displaced displaced"],
  ["recorded and displaced", "an ISM",            {},                displace,          "displaced displaced displaced paid"],
  ["attested",               "a DVN",             {},                pay,               "paid paid paid"],
  ["attested, also forged",  "a DVN",             {},                forgeAndPay,       "paid paid paid"],
  ["recorded and displaced", "a DVN",             {},                displace,          "displaced displaced displaced paid"],
  ["displaced",              "a repeatable DVN",  UNRECORDED,        displace,          "displaced displaced displaced"],
  ["recorded and displaced", "a repeatable DVN",  {},                displace,          "recorded recorded payable paid"],
];

const environment = () => ({ clock: systemClock(), logger: SILENT, metrics: createMetrics() });

async function askCommand({ config }, { transactionHash }) {
  const file = scratchFile("relay.json");
  writeFileSync(file, JSON.stringify(config));
  const { stdout, stderr } = await quorate("deposit", transactionHash, "--config", file, "--json");
  expect(stdout, stderr).not.toBe("");
  return JSON.parse(stdout).logs[0].stage;
}

/** The first stage that the relay finds. It may go on to pay the deposit. */
async function askRelay({ settings }, { transactionHash }) {
  const stages = [];
  await relayTransaction(settings, composeRelay(settings, environment()), {
    transactionHash,
    attemptsMax: 4,
    onProgress: ({ stage }) => stages.push(stage),
    signal: AbortSignal.any([]),
  });
  return stages[0];
}

/** The tracker's stage for the deposit with its log, and for an old one whose log is not stored. */
async function askTracker({ config }, route, log) {
  const { rpcUrls, chainId, consumer } = config.destination;
  const settings = observerSchema.parse({
    node: { url: "http://127.0.0.1:1", tokenFile: scratchFile("vote.token") },
    source: config.source,
    destination: { chainId, consumer },
    watch: { rpcUrls, startBlock: 0 },
    stateFile: scratchFile("observer.db"),
  });
  const ids = { key: logKeyOf(route, log), logHash: logHashOf(route, log) };
  const deposit = { ...ids, attempt: 1, to: null, isOvertaken: false };
  const deposits = [log, null].map((stored) => ({ ...deposit, log: stored }));
  const tracker = composeChains(settings, log.topics[0], environment());
  const { findings } = await tracker.check({ deposits }, {});
  return findings.map(({ stage }) => stage);
}

test.each(CASES)("a deposit that is %s, at %s", async (_, consumer, options, act, stages) => {
  const stage = await (consumer in ADAPTERS
    ? setAdapterStage(chains, ADAPTERS[consumer])
    : chains.setStage(CONSUMERS[consumer]));
  const { log } = await stage.deposit(options.amount ?? 5n, options);
  await act?.(stage, log);
  const relay = await stage.configure();
  const command = await askCommand(relay, log);
  const [tracker, withoutLog] = await askTracker(relay, stage.route, log);
  const expected = stages.split(" ");
  expect([command, await askRelay(relay, log), tracker]).toEqual(expected.slice(0, 3));
  // A payment can't be simulated without the log.
  expect(withoutLog).toBe(expected[3] ?? (tracker === "reverts" ? "payable" : tracker));
});
