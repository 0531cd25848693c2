// The warnings in the manual about bridges, each with the mistake that ignores it and what stops that.
// test/e2e/integration/bridge-mistakes has the same for the keys of a bridge file.

import { expect, test } from "vitest";
import { read } from "./lint.ts";

const TABLE = "test/e2e/integration/bridge-mistakes/mistakes.ts";
const TABLE_TEST = "test/e2e/integration/bridge-mistakes/bridge-mistakes.test.ts";
const COMMANDS = "packages/cli/src/bridge";
const COMMAND_TEST = `${COMMANDS}/setup/bridge.integration.test.ts`;
const OWNER_TEST = `${COMMANDS}/payments/approval-guard.integration.test.ts`;
const CONFIRMATIONS = `${COMMANDS}/setup/confirmations.ts`;
const INSTALLATION = "packages/bridge/src/chain/adapters/installation";
const FINDINGS = `${INSTALLATION}/findings.ts`;

/** `stop` is the name of a test of the refusal, or the message that a command prints. */
type Row = [warning: string, mistake: string, file: string, stop: string];

const BRIDGE: Row[] = [
  [
    "can't be set later",
    "a cluster with 64-bit values",
    COMMAND_TEST,
    "a cluster of 64 bits is refused",
  ],
  ["No deposit before `startBlock`", "a late start", TABLE, "a block after the first deposit"],
  [
    "Send no tokens to the guard until",
    "funding it first",
    TABLE_TEST,
    "funding the guard only after the check",
  ],
  [
    "before its settlement is final",
    "paying by hand too early",
    OWNER_TEST,
    "a payment by hand only once that is final",
  ],
  [
    "is a warning that says `not checked`",
    "trusting the exit code",
    `${COMMANDS}/setup/bridge.ts`,
    "confirm each warning above",
  ],
  ["a payment is rounded down", "expecting a refund", CONFIRMATIONS, "smallest unit is never paid"],
  [
    "the owner must raise k",
    "keeping k",
    COMMAND_TEST,
    "takes a low k with the override, and check fails for it",
  ],
  [
    "keep the guard paused",
    "lowering k first",
    `${COMMANDS}/payments/owner/guard-approvals.ts`,
    "keep the guard paused from before you lower k",
  ],
];

const CONSUMERS: Row[] = [
  ["must give away no more", "scaling in _pay", TABLE, "a guard that scales in _pay"],
];

const ADAPTERS: Row[] = [
  ["second verifier", "the adapter alone", FINDINGS, "no other verifier is required"],
  ["The threshold must be 2", "a threshold of 1", FINDINGS, "so the adapter stops no forgery"],
  [
    "A forger chooses the origin",
    "an origin without an adapter",
    FINDINGS,
    "a forger can name such an origin",
  ],
  ["with the optimizer", "Foundry's default", COMMAND_TEST, "advises the optimizer"],
  ["A message before `startBlock`", "a late start", TABLE, "a block after the first deposit"],
  ["`defaultIsm()` returns", "today's default module", FINDINGS, "present default module"],
  [
    "the next `warp apply` removes",
    "an outdated configuration",
    CONFIRMATIONS,
    "because otherwise that tool removes it",
  ],
  [
    "the next `lz:oapp:wire` removes",
    "an outdated configuration",
    CONFIRMATIONS,
    "because otherwise that tool removes it",
  ],
  [
    "Do not install the adapter with",
    "changing both sides at once",
    `${COMMANDS}/setup/layerzero/deploy-source.ts`,
    "Do not use lz:oapp:wire",
  ],
  [
    "The list replaces the present one",
    "a list with only the adapter",
    FINDINGS,
    "no other verifier is required",
  ],
  [
    "Wait until every packet",
    "a packet without a job",
    "packages/bridge/src/relay/channel-monitor.test.ts",
    "stays unverified is named with its recovery",
  ],
  [
    "must send nothing in between",
    "a used nonce",
    TABLE,
    "a gateway at another address than was predicted",
  ],
  [
    "If the gateways do not fit",
    "another remote bridge",
    TABLE,
    "not the other gateway's remote bridge",
  ],
  [
    "A linked gateway can mint",
    "linking it without a watch",
    CONFIRMATIONS,
    "doctor shows its watch as healthy",
  ],
  [
    "its owner can change the links",
    "a token with fixed links",
    CONFIRMATIONS,
    "is able to change its links",
  ],
  ["Monitor at least one relay", "an unmonitored channel", CONFIRMATIONS, "a monitored relay"],
  [
    "Removing an adapter delivers",
    "removing it after a stall",
    CONFIRMATIONS,
    "delivers every forgery that it has stopped",
  ],
];

const textOf = (page: string): string => read(page).replaceAll(/\s+/g, " ");

test.each([...BRIDGE, ...CONSUMERS, ...ADAPTERS])(
  "%s: something stops %s",
  (_warning, _mistake, file, stop) => {
    expect(read(file)).toContain(stop);
  },
);

test("each bold warning in the steps of a bridge has a row", () => {
  const bold = Array.from(
    textOf("docs/bridge/bridge.md").matchAll(/\*\*(.+?)\*\*/g),
    ([, text]) => text,
  );
  // Shorter bold text introduces a term.
  const warnings = bold.filter((text) => text.split(" ").length > 3);
  expect(warnings.length).toBeGreaterThan(0);
  expect(warnings.filter((text) => !BRIDGE.some(([words]) => text.includes(words)))).toEqual([]);
});
