import dns from "node:dns/promises";
import {
  memoryLogger,
  realClock as clock,
  TallyFixture,
  tcpStandIn,
  testClusterId,
} from "@quorate/testkit";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { secureEtcd } from "../admin/secure-etcd.ts";
import { changesAfter, storeAt, useEtcd } from "../testing/use-etcd.ts";
import { EtcdHosts } from "./etcd-hosts.ts";
import { grantLease, renewLease } from "./lease.ts";
import { keyBytes } from "./ops.ts";

const CLUSTER = testClusterId("login");
const USER = { name: "submitter", role: "submitter", password: "two" } as const;
const PARTS = { clock, logger: memoryLogger() };
const security = { user: USER };

const [url = ""] = (await useEtcd()).endpoints;

/** Each run sets the passwords, and so voids all tokens. */
const secure = (hosts = [url]) =>
  secureEtcd({ hosts, clusterId: CLUSTER, rootPassword: "one", users: [USER] }, PARTS);
await secure();

function openHosts(urls: string[], requestTimeoutMs = 5_000) {
  const hosts = new EtcdHosts({ hosts: urls, requestTimeoutMs, security }, PARTS);
  onTestFinished(() => hosts.close());
  return hosts;
}

function openStore(urls: string[], options = {}) {
  const store = storeAt(urls, CLUSTER, { security, ...options });
  onTestFinished(() => store.stop());
  return store;
}

async function standIn(serve: Parameters<typeof tcpStandIn>[1]) {
  const server = await tcpStandIn(url, serve);
  onTestFinished(() => server.close());
  return server.url;
}

const silentMember = () => standIn(() => {});
const read = (hosts: EtcdHosts, options = {}) =>
  hosts.range("read", { key: keyBytes("key") }, options);

const first = storeAt([url], CLUSTER, { security });
await first.initCluster(new TallyFixture(CLUSTER, 3).charter).finally(() => first.stop());

describe("when the first member accepts connections and never answers the login", () => {
  test("a call ends at its own deadline, and the next call goes to another member", async () => {
    const hosts = openHosts([await silentMember(), url], 3_600_000);
    await expect(read(hosts, { timeoutMs: 200 })).rejects.toMatchObject({ code: "TIMEOUT" });
    expect((await read(hosts)).count).toBe("0");
  });

  test("a watch moves on, with no other call to notice it", async () => {
    const store = openStore([await silentMember(), url], { requestTimeoutMs: 2_000 });
    expect(await changesAfter(store, 1n, 1)).toMatchObject([{ kind: "config" }]);
  });

  test("a store starts, though that member takes up the whole dial timeout", async () => {
    const store = openStore([await silentMember(), url], { dialTimeoutMs: 2_000 });
    await expect(store.start()).resolves.toBeUndefined();
  });

  test("the users can be set up", async () => {
    expect(await secure([await silentMember(), url])).toMatchObject({ others: [] });
  });
});

test("the login ignores the machine's web proxy", async () => {
  let proxied = 0;
  const proxy = await standIn((client) => {
    proxied++;
    client.destroy();
  });
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const name of ["grpc_proxy", "https_proxy", "http_proxy"]) vi.stubEnv(name, proxy);
  for (const name of ["no_grpc_proxy", "no_proxy"]) vi.stubEnv(name, undefined);
  await read(openHosts([url]));
  expect(proxied).toBe(0);
});

test("neither the login nor a call asks DNS for a TXT record", async () => {
  const lookUp = vi.spyOn(dns, "resolveTxt").mockResolvedValue([]);
  onTestFinished(() => lookUp.mockRestore());
  await read(openHosts([url.replace("127.0.0.1", "localhost")]));
  expect(lookUp).not.toHaveBeenCalled();
});

describe("after the tokens were voided", () => {
  test("a lease is renewed, with no other call to log in for it", async () => {
    const hosts = openHosts([url]);
    const lease = await grantLease(hosts, clock, 600, {});
    await secure();
    // `keepLease` repeats a renewal that failed.
    const renewed = renewLease(hosts, lease, {}).catch(() => renewLease(hosts, lease, {}));
    expect(await renewed).toBe(600);
  });

  test("a watch begins, with no other call to log in for it", async () => {
    const store = openStore([url]);
    await store.start();
    await secure();
    expect(await changesAfter(store, 1n, 1)).toMatchObject([{ kind: "config" }]);
  });

  test("calls that are refused together do not each log in", async () => {
    const countLogins = async () => {
      const metrics = await (await fetch(`${url}/metrics`)).text();
      return Number(/^grpc_server_started_total.*"Authenticate".* (\d+)$/m.exec(metrics)?.[1]);
    };
    const hosts = openHosts([url]);
    await read(hosts);
    await secure();
    const before = await countLogins();
    await Promise.all(Array.from({ length: 20 }, () => read(hosts)));
    // A refusal that arrives after the new login causes one more.
    expect((await countLogins()) - before).toBeLessThan(5);
  });
});
