import { cp, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import type { ClusterId } from "@quorate/core";
import type { Lifecycle, ServerSecurity } from "@quorate/core/ports";
import type { EtcdCluster } from "@quorate/dev/servers";
import { type TallyWorld, tcpStandIn } from "@quorate/testkit";
import { Etcd3 } from "etcd3";
import { expect } from "vitest";
import type { EtcdTallyStore } from "../etcd-tally-store.ts";
import { keysOf } from "../layout/keys.ts";

// Long enough that what the request asked for has happened.
const SWALLOW_MS = 300;

/** A TCP proxy before one member that can lose replies and go dark. */
async function startCuttingProxy(url: string) {
  const state = { dark: false, losing: false };
  const proxy = await tcpStandIn(url, (client, dial) => {
    if (state.dark) return void client.destroy();
    let cut: NodeJS.Timeout | undefined;
    client.pipe(dial()).on("data", (bytes) => {
      if (!state.losing) return void client.write(bytes);
      // Nothing the server says gets through; soon after its first word the connections break.
      cut ??= setTimeout(() => {
        state.losing = false;
        proxy.breakAll();
      }, SWALLOW_MS);
    });
  });
  return Object.assign(state, proxy);
}

interface EtcdWorldParameters {
  readonly cluster: EtcdCluster;
  readonly clusterId: ClusterId;
  /** A client that speaks to this address. */
  readonly open: (url: string) => EtcdTallyStore;
  /** The cluster's directory. If omitted, the world has no rollbacks. */
  readonly dataDir?: string;
  /** Who may do everything, where there are users. */
  readonly root?: ServerSecurity["user"];
}

/** The world of the tally's contract on a real etcd of one member. */
export async function etcdWorld(parameters: EtcdWorldParameters): Promise<TallyWorld> {
  const { cluster, clusterId, open, root, dataDir } = parameters;
  const [endpoint = ""] = cluster.endpoints;
  const [member] = cluster.members;
  const auth = root === undefined ? {} : { auth: { username: root.name, password: root.password } };
  const raw = new Etcd3({ hosts: endpoint, ...auth });
  const keys = keysOf(clusterId);
  await raw.delete().prefix(keys.root);
  const proxies = new Map<Lifecycle, Awaited<ReturnType<typeof startCuttingProxy>>>();
  const proxyOf = (client: Lifecycle) => proxies.get(client) ?? expect.fail("no such client");
  const copyData = async () => {
    const data = join(dataDir ?? "", member?.name ?? "");
    await cp(data, `${data}.copy`, { recursive: true });
    return async () => {
      await member?.kill();
      await rm(data, { recursive: true });
      await rename(`${data}.copy`, data);
      await member?.restart();
    };
  };
  return {
    clusterId,
    ...(dataDir !== undefined && { copyData }),
    client: async () => {
      const proxy = await startCuttingProxy(endpoint);
      const store = open(proxy.url);
      await store.start();
      proxies.set(store, proxy);
      return store;
    },
    crash: async (client) => Object.assign(proxyOf(client), { dark: true }).breakAll(),
    // Real leases run out by themselves.
    pass: async () => {},
    loseNextReply: async (client) => void Object.assign(proxyOf(client), { losing: true }),
    restart: async () => {
      await member?.kill();
      await member?.restart();
    },
    loseCharters: async (epoch) => {
      if (epoch !== null) await raw.delete().key(keys.charter(epoch));
      else await Promise.all([raw.delete().prefix(keys.charters), raw.delete().key(keys.epoch)]);
    },
    fill: async () => {
      const { header } = await raw.maintenance.status();
      const memberID = header.member_id;
      await raw.maintenance.alarm({ action: "Activate", memberID, alarm: "Nospace" });
    },
    writeUnreadable: async () =>
      void (await raw.put(`${keys.root}votes/tx-1/node-000`).value("{not json")),
    close: async () => {
      raw.close();
      await Promise.all([...proxies.keys()].map((client) => client.stop()));
      await Promise.all([...proxies.values()].map((proxy) => proxy.close()));
    },
  };
}
