import { expect, test } from "vitest";
import { refuseSoleProviders } from "./route-access.ts";

const SOLE = ["https://a.example/one", "https://a.example/two"];
const TWO = ["https://a.example", "https://b.example"];
const checking = (source, destination) => () =>
  refuseSoleProviders({ route: { source }, destination }, "hide a theft");

test("one provider of either chain does not decide an owner's call", () => {
  expect(checking({ rpcUrls: SOLE }, { rpcUrls: TWO })).toThrow("give --source-rpc");
  expect(checking({ rpcUrls: TWO }, { rpcUrls: SOLE })).toThrow("give --rpc");
});

test("two providers do, and so do the chain nodes that a watch trusts", () => {
  expect(checking({ rpcUrls: TWO }, { rpcUrls: TWO })).not.toThrow();
  expect(checking({ rpcUrls: SOLE, quorum: 1 }, { rpcUrls: SOLE, watchQuorum: 1 })).not.toThrow();
});

test("a report trusts a sole provider only with --own-endpoint, which its refusal names", () => {
  const place = { route: { source: { rpcUrls: SOLE } }, destination: { rpcUrls: SOLE } };
  expect(() => refuseSoleProviders(place, "hide a theft", {})).toThrow("add --own-endpoint");
  expect(() => refuseSoleProviders(place, "hide a theft", { ownEndpoint: true })).not.toThrow();
});
