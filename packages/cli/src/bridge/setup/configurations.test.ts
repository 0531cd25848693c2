import { expect, test } from "vitest";
import { observerConfig, relayConfig } from "./configurations.ts";

const SOLE = ["https://a.example/one", "https://a.example/two"];
const TWO = ["https://a.example", "https://b.example"];
const bridge = {
  name: "ether",
  source: { startBlock: 1 },
  destination: { chainId: 2 },
  deployment: { address: `0x${"1".repeat(40)}`, block: 1 },
};
const file = { path: "bridge.json", bridge, tree: bridge };
const own = { sourceRpc: TWO, rpc: TWO, node: null, key: { keyFile: "guardian.key" } };

test.each([
  ["an observer's source", observerConfig, { sourceRpc: SOLE }, "--own-source-endpoint"],
  ["a watch", observerConfig, { rpc: SOLE }, "--own-endpoint"],
  ["a relay's source", relayConfig, { sourceRpc: SOLE }, "--own-source-endpoint"],
])("%s gets no sole provider", (_, configOf, endpoints, flag) => {
  expect(() => configOf(file, { ...own, ...endpoints }, {})).toThrow(`add ${flag}`);
});

test("one's own chain nodes get a quorum of 1, which a repeat keeps", () => {
  const sole = { ...own, sourceRpc: SOLE, rpc: SOLE };
  const first = observerConfig(file, { ...sole, isSourceOwn: true, isOwn: true }, {});
  expect(first.routes).toMatchObject([{ source: { quorum: 1 }, watch: { quorum: 1 } }]);
  expect(observerConfig(file, sole, first)).toEqual(first);
});

test.each([
  [undefined, 2, false],
  [undefined, "safe", false],
  ["safe", 2, false],
  [64, 2, false],
  [64, "safe", false],
  [2, 64, true],
  [64, 64, true],
  [64, undefined, true],
  ["safe", "finalized", true],
])("a new file changes the finality from %s to %s: %s", (before, next, isAccepted) => {
  const fileWith = (finality) => ({
    ...file,
    tree: { ...bridge, source: { ...bridge.source, finality } },
  });
  const first = observerConfig(fileWith(before), own, {});
  const repeat = () => observerConfig(fileWith(next), own, first);
  if (isAccepted) expect(repeat().routes[0].source.finality).toBe(next);
  else expect(repeat).toThrow("a reorg could undo");
});
