import { observerSchema } from "@quorate/platform/settings";
import { expect, test } from "vitest";
import { composeConnections } from "./compose.ts";
import { refuseSoleProvider } from "./sole-provider.ts";
import { composeWatch } from "./watch/compose-watch.ts";

const KEYS = ["one", "two", "three"].map((key) => `https://a.example/${key}`);
const TWO = ["https://a.example", "https://b.example"];
const ADDRESS = `0x${"1".repeat(40)}`;

const settingsOf = (source: object, watch = { rpcUrls: TWO }) =>
  observerSchema.parse({
    source: { chainId: 1, address: ADDRESS, event: "Deposit()", startBlock: 0, ...source },
    destination: { chainId: 2, consumer: ADDRESS },
    watch: { startBlock: 0, ...watch },
  });

test("several keys of one provider are one endpoint", () => {
  const { source } = settingsOf({ rpcUrls: [...KEYS, "https://b.example/key"] });
  expect(source.rpcUrls).toEqual([KEYS[2], "https://b.example/key"]);
  expect(() => settingsOf({ rpcUrls: KEYS, quorum: 2 })).toThrow("providers in source.rpcUrls");
});

test("neither an observer nor a watch starts with one provider", () => {
  const refusal = /a\.example is the only provider in source.rpcUrls.*source.quorum to 1/;
  expect(() => composeConnections(settingsOf({ rpcUrls: KEYS }))).toThrow(refusal);
  expect(() => composeWatch(settingsOf({ rpcUrls: KEYS }))).toThrow(refusal);
  expect(() => composeWatch(settingsOf({ rpcUrls: TWO }, { rpcUrls: KEYS }))).toThrow(
    "watch.quorum to 1",
  );
});

test.each([{ rpcUrls: TWO }, { rpcUrls: KEYS, quorum: 1 }, { rpcUrls: ["http://127.0.0.1:1"] }])(
  "these endpoints are accepted: %j",
  (source) => {
    expect(() => refuseSoleProvider("source", settingsOf(source).source)).not.toThrow();
  },
);
