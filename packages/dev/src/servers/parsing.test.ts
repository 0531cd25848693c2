import { expect, test } from "vitest";
import { type EtcdStatus, electedIndex } from "./testing/etcd-leader.ts";
import { locateEtcd } from "./locate.ts";
import { isPostmasterReady } from "./postgres/start-postgres.ts";
import { pickUser } from "./postgres/unprivileged-user.ts";
import { failureIn } from "./server.ts";

const says = (memberId: string, leaderId: string, raftTerm: bigint): EtcdStatus => ({
  memberId,
  leaderId,
  raftTerm,
});

test("a leader is one that a majority of the cluster follows in the same term", () => {
  expect(electedIndex([says("a", "b", 2n), says("b", "b", 2n), says("c", "b", 2n)])).toBe(1);
  expect(electedIndex([null, says("b", "b", 2n), says("c", "b", 2n)])).toBe(1);
  expect(electedIndex([says("a", "a", 1n)])).toBe(0);
});

test("a leader that only believes in itself is none", () => {
  expect(electedIndex([says("a", "a", 1n), null, null])).toBeNull();
  expect(electedIndex([says("a", "a", 1n), says("b", "c", 2n), says("c", "c", 2n)])).toBe(2);
  expect(electedIndex([says("a", "a", 1n), says("b", "a", 2n), null])).toBeNull();
  expect(electedIndex([says("a", "0", 3n), says("b", "0", 3n), says("c", "0", 3n)])).toBeNull();
});

test("a missing etcd is reported with the commands that install it", async () => {
  const search = locateEtcd({ env: { PATH: "/nowhere" }, cacheDir: "/nowhere" });
  await expect(search).rejects.toMatchObject({ code: "ETCD_NOT_FOUND" });
  await expect(search).rejects.toThrow(/npm run setup[^]*apt-get install[^]*brew install etcd/);
});

test("an override that points nowhere is not silently replaced by another etcd", async () => {
  const search = locateEtcd({ env: { ...process.env, QUORATE_ETCD: "/nowhere/etcd" } });
  await expect(search).rejects.toThrow("QUORATE_ETCD is /nowhere/etcd");
});

test.each([
  ["listen tcp 127.0.0.1:1: bind: address already in use", "PORT_TAKEN"],
  ["Error: Address already in use (os error 98)", "PORT_TAKEN"],
  ["FATAL:  pre-existing shared memory block (key 1, ID 2) is still in use", "DATA_IN_USE"],
  ["FATAL:  data directory has wrong ownership", "SERVER_EXITED"],
])("a failed start is told apart by what the server said: %s", (log, code) => {
  expect(failureIn(log)).toBe(code);
});

test("PostgreSQL is ready only when its own process file says so for this process", () => {
  const file = (pid: number, state: string): string =>
    `${pid}\n/data\n1700000000\n5432\n\n127.0.0.1\n  123 4\n${state}   \n`;
  expect(isPostmasterReady(file(42, "ready"), 42)).toBe(true);
  expect(isPostmasterReady(file(42, "starting"), 42)).toBe(false);
  expect(isPostmasterReady(file(41, "ready"), 42)).toBe(false);
  expect(isPostmasterReady("", 42)).toBe(false);
});

test("PostgreSQL's own account is preferred, and root is never picked", () => {
  const nobody = "nobody:x:65534:65533::/:/usr/sbin/nologin";
  expect(pickUser(`root:x:0:0::/root:/bin/sh\n${nobody}\npostgres:x:101:104::/:/bin/sh`)).toEqual({
    uid: 101,
    gid: 104,
  });
  expect(pickUser(`root:x:0:0::/root:/bin/sh\n${nobody}`)).toEqual({ uid: 65534, gid: 65533 });
  expect(pickUser("nobody:*:-2:-2::/var/empty:/usr/bin/false")).toBeNull();
  expect(pickUser("postgres:x:0:0::/:/bin/sh")).toBeNull();
});
