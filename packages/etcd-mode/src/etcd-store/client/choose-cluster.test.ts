import { expect, test } from "vitest";
import { chooseCluster, isUnchanged } from "./choose-cluster.ts";
import { membersOf } from "./endpoint.ts";

/** Hosts named after their members, in a cluster with these members. */
function cluster(clusterId: string, members: string, answering = members, hasData = true) {
  const list = members.split("").map((id) => ({ id, name: id, clientUrls: [] }));
  return answering.split("").map((memberId) => ({
    url: memberId,
    identity: { clusterId, memberId, members: list, hasData },
  }));
}

const real = (answering: string) => cluster("1", "abc", answering);
const empty = cluster("2", "a", "a", false);
const copy = cluster("2", "a");
const previous = real("a")[0]?.identity ?? null;
const running = { previous, needsData: true };
const alone = { previous: copy[0]?.identity ?? null, needsData: true };

test.each([
  ["an empty stray beside the majority", [...empty, ...real("bc")], {}, "bc"],
  ["an empty stray beside one real member", [...empty, ...real("b")], {}, "b"],
  ["an empty stray alone", empty, { needsData: true }, ""],
  ["an empty stray alone, after a restart", empty, { storedSize: 3 }, ""],
  ["an empty stray beside hosts that refuse the login", empty, { isLoginRefused: true }, ""],
  ["a new single member beside two unused addresses", empty, {}, "a"],
  ["a stray with data beside one real member", [...copy, ...real("b")], {}, "b"],
  ["a stray with data alone, after a restart", copy, { storedSize: 3 }, ""],
  ["the only member beside two removed ones, at the first start", copy, {}, "a"],
  ["the only member beside two removed ones, after a restart", copy, { storedSize: 1 }, "a"],
  ["a shrunken cluster, once the hosts are corrected", copy, { storedSize: 3, hostCount: 1 }, "a"],
  ["a stray in use, once a real member answers", [...copy, ...real("b")], alone, "b"],
  [
    "a member that was forced into a new cluster",
    [...cluster("1", "a"), ...real("bc")],
    running,
    "bc",
  ],
  ["that member alone", cluster("1", "a"), running, ""],
  ["the only real member that can be reached", real("c"), {}, "c"],
  ["a cluster from which a member was removed", cluster("1", "bc", "b"), running, "b"],
  ["a new, empty etcd", cluster("1", "abc", "abc", false), {}, "abc"],
  ["a wiped etcd with its old id", cluster("1", "abc", "abc", false), running, ""],
  ["a restored etcd", cluster("3", "abc", "ab"), running, "ab"],
  ["two whole clusters, at a start", [...real("a"), ...cluster("3", "xyz", "x")], {}, ""],
  [
    "two whole clusters, one with most hosts",
    [...real("a"), ...cluster("3", "xyz", "xy")],
    {},
    "xy",
  ],
  ["two whole clusters, one in use", [...real("a"), ...cluster("3", "xyz", "xy")], running, "a"],
  ["a stray with data behind a load balancer", copy, { ...running, hostCount: 1 }, ""],
  ["the single member in use, while its other addresses fail", copy, alone, "a"],
  ["a restored single member", copy, { hostCount: 1, needsData: true }, "a"],
])("%s", (_what, answers, given, used) => {
  const expected = { hostCount: 3, previous: null, needsData: false, ...given };
  const { chosen, strays } = chooseCluster(answers, expected);
  expect(chosen.map(({ url }) => url).join("")).toBe(used);
  expect(chosen.length + strays.length).toBe(answers.length);
});

test.each([2, 3])("%i gRPC proxies, which each list only themselves, are one cluster", (count) => {
  const answers = real("abc".slice(0, count)).map(({ url, identity }) => {
    const members = membersOf([{ ID: "0", name: "proxy", clientURLs: [url] }]);
    return { url, identity: { ...identity, members } };
  });
  const expected = { hostCount: count, previous: null, needsData: true };
  expect(chooseCluster(answers, expected)).toEqual({ chosen: answers, strays: [] });
});

test("a member's own list is kept", () => {
  const members = membersOf([{ ID: "7", name: "e1", clientURLs: ["http://e1:2379"] }]);
  expect(members).toEqual([{ id: "7", name: "e1", clientUrls: ["http://e1:2379"] }]);
});

test.each([
  ["another member of the same cluster", real("b"), true],
  ["a member that was forced into a new cluster, which keeps the id", cluster("1", "a"), false],
  ["a member of a cluster with another id", cluster("2", "abc"), false],
  ["a member without the data", cluster("1", "abc", "a", false), false],
])("whether a host needs no new choice of the cluster: %s", (_, [host], expected) => {
  expect(isUnchanged(host.identity, previous)).toBe(expected);
});
