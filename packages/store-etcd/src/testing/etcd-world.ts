import type { ClusterId } from "@quorate/core";
import type { EtcdCluster } from "@quorate/devkit";
import type { ServerSecurity } from "@quorate/ports";
import type { TallyWorld } from "@quorate/testkit";
import { Etcd3 } from "etcd3";
import type { EtcdTallyStore } from "../etcd-tally-store.ts";
import { keysOf } from "../layout/keys.ts";
import { type CuttingProxy, startCuttingProxy } from "./cutting-proxy.ts";

export interface EtcdWorldParameters {
  readonly cluster: EtcdCluster;
  readonly clusterId: ClusterId;
  /** A client that speaks to this address. */
  readonly open: (url: string) => EtcdTallyStore;
  /** Who may do everything, where there are users. */
  readonly root?: ServerSecurity["user"];
}

/** The world of the tally's contract on a real etcd of one member. */
export async function etcdWorld(parameters: EtcdWorldParameters): Promise<TallyWorld> {
  const { cluster, clusterId, open, root } = parameters;
  const [endpoint = ""] = cluster.endpoints;
  const [member] = cluster.members;
  const auth = root === undefined ? {} : { auth: { username: root.name, password: root.password } };
  const raw = new Etcd3({ hosts: endpoint, ...auth });
  const keys = keysOf(clusterId);
  await raw.delete().prefix(keys.root);
  const proxies = new Map<EtcdTallyStore, CuttingProxy>();
  const proxyOf = (client: EtcdTallyStore): CuttingProxy => {
    const proxy = proxies.get(client);
    if (proxy === undefined) throw new Error("the client is of this world");
    return proxy;
  };
  return {
    clusterId,
    client: async () => {
      const proxy = await startCuttingProxy(endpoint);
      const store = open(proxy.url);
      await store.start();
      proxies.set(store, proxy);
      return store;
    },
    crash: async (client) => proxyOf(client).goDark(),
    // Real leases run out by themselves.
    pass: async () => {},
    loseNextReply: async (client) => proxyOf(client).loseNextReply(),
    restart: async () => {
      await member?.kill();
      await member?.restart();
    },
    loseCharters: async (epoch) => {
      if (epoch !== null) await raw.delete().key(keys.charter(epoch));
      else await Promise.all([raw.delete().prefix(keys.charters), raw.delete().key(keys.epoch)]);
    },
    writeUnreadable: async () => {
      await raw.put(`${keys.root}votes/tx-1/node-000`).value("{not json");
    },
    close: async () => {
      raw.close();
      await Promise.all([...proxies.keys()].map((client) => client.stop()));
      await Promise.all([...proxies.values()].map((proxy) => proxy.close()));
    },
  };
}
