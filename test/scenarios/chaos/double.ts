import { cp, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { startApp } from "@quorate/dev/cluster";
import { freePort } from "@quorate/dev/servers";
import { hookedProgram } from "../../kit/hooks/program.ts";
import type { Scene } from "../lib/scene.ts";
import { chaos } from "../lib/under-load.ts";

export const scenario = chaos({
  name: "double",
  summary:
    "a second process with a trustee's key is asked for the same values: it ends, and the first votes on",
  act: async (scene) => {
    await runDouble(scene, "found");
    await runDouble(scene, "unnoticed");
    await scene.allVote(scene.cluster.nodes, { untilMs: performance.now() }, "at the end");
  },
});

/** @param how "unnoticed": the first process stands still until the second has voted */
async function runDouble(scene: Scene, how: "found" | "unnoticed"): Promise<void> {
  const { cluster, context } = scene;
  const first = scene.node("trustee-5");
  const [from, to] = [dirname(first.configFile), join(cluster.directory, how)];
  await cp(from, to, {
    recursive: true,
    filter: (path) => path === from || /\.(key|token)$|(tokens|charter)\.json$/.test(path),
  });
  const [configFile, logFile, port] = [join(to, "node.json"), `${to}.log`, await freePort()];
  const config = JSON.parse(await readFile(first.configFile, "utf8"));
  config.api.port = port;
  config.network.listen = [`/ip4/127.0.0.1/tcp/${await freePort()}`];
  await writeFile(configFile, JSON.stringify(config), { mode: 0o600 });

  if (how === "unnoticed") await first.pause();
  const program = hookedProgram("@quorate/node", cluster.stepsDirectory);
  const second = await startApp({ program, name: how, configFile, logFile });
  context.atEnd(() => second.kill());
  const ballots = [{ ...first, url: `http://127.0.0.1:${port}` }];
  const client = context.load(cluster, { ballots, rate: 0 });
  client.start();
  // The others vote on it later. Without its journal the double would refuse an id that is on the chain.
  const fresh = scene.load.offer(how, []);
  for (const tx of scene.load.offered) client.cast(tx, [first.name]);
  if (how === "unnoticed") {
    await scene.comes(() => client.accepted.has(`${how}/${first.name}`), "the double's vote");
    await first.resume();
  }
  const names = cluster.nodes.map(({ name }) => name);
  scene.load.cast(fresh, names);
  await scene.comes(() => second.exit() !== null, `the ${how} double to end`);
  await client.stop();
  const log = await readFile(logFile, "utf8");
  scene.expect(
    log.includes("another process runs with this key"),
    `the ${how} double gives no reason`,
  );
  if (how === "found") scene.expect(client.accepted.size === 0, "the found double has voted");
}
