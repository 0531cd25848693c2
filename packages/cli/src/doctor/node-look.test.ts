import { writeFileSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { freePort } from "@quorate/dev/servers";
import { describe, expect, it } from "vitest";
import { lineOf, useScratch } from "../testing/fixtures.ts";
import { probe } from "./check.ts";
import { checkClock } from "./clock.ts";
import { checkVoteJournal } from "./keys/key-file.ts";
import { apiFrom, checkAnnounced, checkPeers } from "./network.ts";

it("an announced IPv6 address without a listener gets a warning", () => {
  const listen = ["/ip4/0.0.0.0/tcp/4001"];
  expect(checkAnnounced({ listen, announce: [] })).toEqual([]);
  const [check] = checkAnnounced({ listen, announce: ["/ip6/fd00::5/tcp/4001"] });
  expect(lineOf(check)).toMatch(/^warn .* add \/ip6\/::\/tcp\/4001 to network.listen/);
});

describe("where a node's API is for another machine", () => {
  it.each([
    ["http://10.0.0.5:8080", ["/ip4/10.0.0.5/tcp/4001"], "http://10.0.0.5:8080"],
    ["http://127.0.0.1:8080", ["/ip4/127.0.0.1/tcp/4001"], "http://127.0.0.1:8080"],
    // Our own loopback is not theirs.
    ["http://127.0.0.1:8080", ["/ip4/10.0.0.5/tcp/4001"], null],
    [
      "http://0.0.0.0:8080",
      ["/ip4/127.0.0.1/tcp/4001", "/ip4/172.18.0.5/tcp/4001"],
      "http://172.18.0.5:8080",
    ],
    ["http://0.0.0.0:8080", ["/ip6/fd00::5/tcp/4001"], "http://[fd00::5]:8080"],
    [null, ["/ip4/10.0.0.5/tcp/4001"], null],
  ])("of %j and %j is %j", (apiUrl, addresses, expected) => {
    expect(apiFrom({ apiUrl, addresses })).toBe(expected);
  });
});

it.each([
  [[100, -200, 300], /^ok/],
  [[-40_000, -40_200, -39_900], /^fail clock: 40 s ahead of the others \(3 asked\) →/],
  [[7_000, 7_100, 6_900], /^warn clock: 7 s behind the others \(3 asked\) →/],
  [[0, 40_000, 100], /^warn clock: node 2 is 40 s ahead →/],
  [[], /^warn clock: not checked/],
])("this clock is blamed only for what most others say: %j", (offsets, said) => {
  const readings = offsets.map((offsetMs, i) => ({ source: `node ${i + 1}`, offsetMs }));
  expect(lineOf(checkClock(readings))).toMatch(said);
});

it.each([
  [[true, true], /^ok peers: .* → null$/],
  [[true, false], /^warn peers: not reached: trustee-1 .*network\.announce: a question gets no/],
  [[false, false], /^fail peers: none of 2 live nodes .* → allow .*\(firewall/],
  [[], /^warn peers: no other node is up.* → start the others/],
])("nodes that are not reached are named, with what to change: %j", (reached, said) => {
  const live = reached.map((reachable, i) => ({ name: `trustee-${i}`, reachable, addresses: [] }));
  expect(lineOf(checkPeers(live))).toMatch(said);
});

const at = useScratch();

it("says of a journal whether it can be kept, and where its directory is missing", async () => {
  const journal = async (path: string) => lineOf(await checkVoteJournal(at(path)));
  expect(await journal("votes.journal")).toContain("will be created");
  expect(await journal("away/votes.journal")).toMatch(/^fail .*away does not exist/);
  using held = new DatabaseSync(at("held"));
  held.exec("PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; CREATE TABLE t (a)");
  expect(await journal("held")).toMatch(/^ok/);
  writeFileSync(at("text"), "some text");
  expect(await journal("text")).toContain("is not a SQLite database");
});

it("says why an address could not be asked, in words", async () => {
  const url = `http://127.0.0.1:${await freePort()}`;
  expect(await probe(() => fetch(url))).toEqual({
    ok: false,
    problem: "the connection is refused",
  });
});
