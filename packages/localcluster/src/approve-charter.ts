import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
import {
  createCertificateSigner,
  createEvmChain,
  loadKeyFile,
  recoverSigner,
  sendCall,
} from "@quorate/chain-evm";
import { type Charter, progressOf, type Signature, signingDigest } from "@quorate/core";
import { waitUntil } from "@quorate/devkit";
import type { AbortOptions } from "@quorate/ports";
import { toolDependencies, withClusterStore } from "./cluster-store.ts";
import { LocalClusterError } from "./errors.ts";
import type { LocalCluster } from "./local-cluster.ts";

/** The nodes look at the contract every 5 s while something is proposed. */
const ADOPTED_MS_MAX = 60_000;

/**
 * Puts the next charter in force with the keys of all trustees, which only a local cluster has in one place: proposes and
 * signs it, brings it to the contract, and waits until every node that runs goes by it.
 * @param next made from the one in force, by `addTrustee` and the like
 */
export async function approveCharter(
  { place, directory, nodes }: Pick<LocalCluster, "place" | "directory" | "nodes">,
  next: Charter,
  options: AbortOptions = {},
): Promise<void> {
  const { clusterId, etcd, chain } = place;
  const dependencies = toolDependencies();
  await withClusterStore(
    { clusterId, etcdHosts: etcd.hosts },
    async (store) => {
      // By its fingerprint: what etcd says is in force may be forged, which is what some tests are about.
      const { signed } = await store.readConfig(options);
      const current = signed.find(({ charter }) => charter.fingerprint === next.previous)?.charter;
      if (current === undefined)
        throw new LocalClusterError(
          `etcd does not hold charter ${next.previous}, which charter ${next.epoch} follows`,
        );
      const evm = createEvmChain({ ...chain, clusterId, timeoutMs: 10_000 }, dependencies);
      const digest = signingDigest(next.fingerprint, evm.domain);
      const keys = await Promise.all(
        current.trustees.map(({ nodeId }) => loadKeyFile(join(directory, nodeId, "evm.key"))),
      );
      const signatures = new Map(
        keys.map((privateKey) => {
          const signer = createCertificateSigner({ privateKey });
          return [signer.address, signer.sign(digest)] satisfies [unknown, Signature];
        }),
      );
      const { complete } = progressOf(next, signatures, current, evm.domain, recoverSigner);
      const [privateKey] = keys;
      if (complete === null || privateKey === undefined)
        throw new LocalClusterError(
          `the keys in ${directory} are not those of charter ${current.epoch}`,
        );
      await store.propose(next, options);
      for (const [signer, signature] of signatures)
        await store.approve(next.fingerprint, signer, signature, options);
      const data = evm.encodeAdvance(current, complete);
      await sendCall(
        { ...chain, privateKey },
        { to: chain.contractAddress, data },
        dependencies,
        options,
      );
    },
    options,
  );
  const running = nodes.filter((node) => node.running);
  await waitUntil(
    async () => {
      const states = await Promise.all(running.map((node) => createNodeClient(node).status()));
      return states.every(({ epoch }) => epoch >= next.epoch);
    },
    { timeoutMs: ADOPTED_MS_MAX, what: `all nodes to go by charter ${next.epoch}`, ...options },
  );
}
