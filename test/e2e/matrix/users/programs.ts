// How a user starts Quorate's programs: by a configuration, with the defaults.

import { once } from "node:events";
import { get } from "node:http";
import { json } from "node:stream/consumers";
import { freePort } from "@quorate/dev/servers";
import { memoryLogger } from "@quorate/testkit";
import { expect, onTestFinished, vi } from "vitest";
import { ScriptedNode } from "../../../../packages/bridge/src/observer/testing/scripted-node.ts";
import { run } from "../../../../packages/cli/src/program.ts";
import { recordingTerminal } from "../../../../packages/cli/src/testing/test-terminal.ts";
import { PAYER } from "../chain/bridge.ts";
import type { Stage } from "../stage.ts";

/** An endpoint is stalled after a minute, and a program may take as long again to say so. */
const STALL_NAMED_MS = 120_000;

export function relayConfig(stage: Stage, payer = PAYER) {
  const { destinationChainId: chainId, consumer } = stage.route;
  return {
    source: stage.sourceSettings,
    destination: {
      rpcUrls: stage.destination.rpcUrls,
      chainId,
      consumer,
      finality: stage.finality,
    },
    sender: stage.tipSettings,
    payerKeyFile: stage.save("payer.key", payer.privateKey),
    stateFile: stage.pathOf("relay.db"),
  };
}

export function observerConfig(stage: Stage, node = new ScriptedNode()) {
  const url = stage.world.serve("node", async (body, path) => node.reply(path, body));
  vi.stubEnv("QUORATE_PLAIN_HOSTS", new URL(url).hostname);
  onTestFinished(() => void vi.unstubAllEnvs());
  return {
    node: { url, tokenFile: stage.save("vote.token", `qrt_vote_${"x".repeat(43)}`) },
    source: stage.sourceSettings,
    destination: { chainId: stage.route.destinationChainId, consumer: stage.route.consumer },
    stateFile: stage.pathOf("observer.db"),
  };
}

export function watchConfig(stage: Stage, guardian = PAYER) {
  const watch = {
    ...stage.destination.endpointSettings,
    startBlock: stage.deployedAt,
    keyFile: stage.save("guardian.key", guardian.privateKey),
    ...stage.tipSettings,
  };
  return { ...observerConfig(stage), watch };
}

/** Runs a command to its end. @returns its exit code and its JSON */
export async function quorate(stage: Stage, config: object, ...words: string[]) {
  const terminal = recordingTerminal();
  const argv = [...words, "--config", stage.save("config.json", config), "--json"];
  const code = await stage.world.finish(() => run(argv, terminal));
  expect(terminal.stdout(), `${words.slice(0, 2).join(" ")}: ${terminal.stderr()}`).not.toBe("");
  return { code, ...JSON.parse(terminal.stdout()) };
}

/** Runs a relay or an observer until the test ends. */
export async function startService({ world }: Stage, service, schema, config: object) {
  const port = await freePort();
  const stop = new AbortController();
  const settings = schema.parse({ ...config, api: { port } });
  const options = { logger: memoryLogger(), signal: stop.signal };
  const { result, hasEnded } = await world.start(() => service(settings, options));
  onTestFinished(async () => {
    stop.abort();
    while (!hasEnded()) await world.pass(100);
  });

  /** The failing checks of `/ready`. It rejects if the program has failed. */
  const problems = async (): Promise<string> => {
    if (hasEnded()) await result;
    const [response] = await once(
      get({ host: "127.0.0.1", port, path: "/ready", agent: false }),
      "response",
    );
    const failing = Object(await json(response)).checks.filter(({ ok }) => !ok);
    return failing.map(({ name, detail }) => `${name}: ${detail}`).join("; ");
  };

  return {
    /** Lets it work until this holds, and else fails with what it says of itself. */
    async expectSoon(what: string, holds: () => boolean): Promise<void> {
      await world.until(() => holds() || hasEnded());
      if (!holds()) expect.fail(`not in time: ${what}. ${await problems()}`);
    },
    async expectToName(hosts: readonly string[]): Promise<void> {
      if (hosts.length === 0) return;
      await world.pass(STALL_NAMED_MS);
      const said = await problems();
      for (const host of hosts) expect(said, "/ready names a stalled endpoint").toContain(host);
    },
  };
}
