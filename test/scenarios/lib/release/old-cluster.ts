import { join } from "node:path";
import { type LocalApp, startLocalServers } from "@quorate/dev/cluster";
import { waitUntil } from "@quorate/dev/servers";
import {
  buildRelease,
  commandLine,
  type Release,
  type Tag,
} from "../../../upgrade/lib/releases.ts";
import { Stage } from "../attack/stage.ts";
import { PacedChain } from "../bridge/paced-chain.ts";
import type { ScenarioContext } from "../scenario.ts";
import type { SceneOptions } from "../scene.ts";

export type Order = "etcd" | "trustees";
export type OldCluster = Awaited<ReturnType<typeof startOldCluster>>;

/** Votes twice, and is then removed. Its node never runs. */
export const OFFENDER = "trustee-5";
/** Ids stay open for the whole drill, and no replaced node may miss a deadline. */
const DEADLINE_MS = 1_200_000;
/** Each step waits for a confirmation, and none judges a time. */
const BLOCK_MS = 200;
const WAIT = { timeoutMs: 120_000, pollMs: 250 };

/**
 * Starts a cluster of five trustees, with t = 3, that an old release has created: keys,
 * configurations, contract and stores. It has servers of its own, because a restore replaces them.
 * @param overrides for a cluster of another size, or with other rules
 */
export async function startOldCluster(
  context: ScenarioContext,
  order: Order,
  tag: Tag,
  overrides: SceneOptions = {},
) {
  const old = await buildRelease(tag, context.say);
  const { startCluster } = await old.load("dev/src/cluster/index.ts");
  const servers = await startLocalServers({
    directory: join(context.directory, "servers"),
    etcdMembers: order === "etcd" ? 1 : 0,
    signal: context.signal,
  });
  context.atEnd(() => servers.stop());
  const chain = new PacedChain(servers.anvil, BLOCK_MS);
  await chain.run();
  context.atEnd(() => chain.halt());

  /** The release of the next process that starts. */
  let installed = old;
  const stage = await Stage.set(context, {
    servers,
    evil: [OFFENDER],
    submitters: 2,
    ledger: true,
    confirmations: 1,
    protocol: { deadlineMs: DEADLINE_MS },
    nodeSettings: order === "trustees" ? { consensus: { turnMs: 5_000 } } : {},
    stepsDirectory: null,
    // An observer needs 256 bits, and a retired id a collector that looks often.
    valueBits: 256,
    submitterSettings: { retention: { intervalMs: 2_000 } },
    startCluster: (parameters) =>
      startCluster({ ...parameters, programOf: (app) => installed.programOf(app) }),
    ...overrides,
  });
  const { cluster } = stage;

  return {
    old,
    order,
    stage,
    cluster,
    chain,
    nodes: stage.honest,
    /** The contracts that observers vote for. */
    consumers: [] as string[],
    /** The client library of the old release. */
    oldApi: await old.load("api/src/index.ts"),
    /** A path in the cluster's folder. */
    path: (...names: readonly string[]) => join(cluster.directory, ...names),
    /** A release's command line, in the folder of one process. */
    cli: (release: Release, app: LocalApp) =>
      commandLine(release, join(cluster.directory, app.name)),
    until: (what: string, holds: () => boolean | Promise<boolean>) =>
      waitUntil(holds, { ...WAIT, what, signal: context.signal }),
    /** Stops these processes, and then starts a release on their files. */
    async replace(apps: readonly LocalApp[], release: Release, how: "stop" | "kill" = "stop") {
      stage.say(`${apps.map(({ name }) => name).join(", ")}: ${how}, start ${release.version}`);
      await Promise.all(apps.map((app) => app[how]()));
      installed = release;
      await Promise.all(apps.map((app) => app.start({ signal: context.signal })));
      for (const app of apps) {
        const { version } = await (await fetch(`${app.url}/health`)).json();
        stage.expect(version === release.version, `${app.name} runs ${version}`);
      }
    },
  };
}
