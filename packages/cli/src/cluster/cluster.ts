import { group } from "../shell/command.ts";
import { createCluster } from "./create/create-cluster.ts";
import { deployContract } from "./create/deploy-contract.ts";
import { init } from "./create/init.ts";
import { secure } from "./create/secure-etcd.ts";
import { upgradeCluster } from "./upgrade/upgrade.ts";
import { deployCluster } from "./deploy/deploy.ts";
import { admit } from "./join/admit.ts";

export const COMMANDS = {
  cluster: group({
    create: createCluster,
    deploy: deployCluster,
    admit,
    "deploy-contract": deployContract,
    init,
    "secure-etcd": secure,
    upgrade: upgradeCluster,
  }),
};
