import { tallyStoreContract, testClusterId } from "@quorate/testkit";
import { etcdWorld } from "./testing/etcd-world.ts";
import { storeAt, useEtcd } from "./testing/use-etcd.ts";

const cluster = await useEtcd();
let worlds = 0;

tallyStoreContract("etcd", () => {
  const clusterId = testClusterId(`contract-${worlds++}`);
  return etcdWorld({
    cluster,
    dataDir: cluster.dataDir,
    clusterId,
    open: (url) => storeAt([url], clusterId),
  });
});
