import { once } from "node:events";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { freePort, spawnLogged } from "@quorate/dev/servers";
import { parse, stringify } from "yaml";
import { awaitReady, locateTool } from "./prometheus-server.ts";
import { ROOT } from "./root.ts";

/** An alert as a webhook gets it. */
export interface ReceivedAlert {
  readonly receiver: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

interface Config {
  readonly route: { readonly routes: readonly object[] };
  readonly receivers: readonly { readonly name: string }[];
}

export type AlertmanagerServer = Awaited<ReturnType<typeof startAlertmanager>>;

/** In place of the routes' own waits, which are up to five minutes. */
const HURRIED = { group_wait: "1s", group_interval: "1s" };

/**
 * Debian's build reads its templates from /usr/share, and no flag names another place. So one that
 * was only unpacked runs as a copy in which that path is relative, and as long as before.
 */
async function relocate(command: string, directory: string) {
  const cwd = join(ROOT, ".cache/prometheus");
  if (!command.startsWith(cwd)) return { command };
  const program = await readFile(command, "latin1");
  const relocated = program.replaceAll("/usr/share/prometheus/", "usr//share/prometheus/");
  const copy = join(directory, "alertmanager");
  await writeFile(copy, relocated, { encoding: "latin1", mode: 0o755 });
  return { command: copy, cwd };
}

/**
 * Starts an Alertmanager with the routes of this checkout, and a webhook on loopback for its receivers.
 * @throws Error when there is no Alertmanager, or it does not start
 */
export async function startAlertmanager(directory: string) {
  const command = locateTool("prometheus-alertmanager") ?? locateTool("alertmanager");
  if (command === null)
    throw new Error("install Alertmanager (Debian: apt-get install prometheus-alertmanager)");
  const received: ReceivedAlert[] = [];
  const webhook = createServer((request, response) => {
    const take = (body: unknown): void => {
      const { receiver, alerts } = body as { receiver: string; alerts: ReceivedAlert[] };
      received.push(...alerts.map((alert) => ({ ...alert, receiver })));
      response.end();
    };
    json(request).then(take, () => response.destroy());
  });
  await once(webhook.listen(0, "127.0.0.1").unref(), "listening");
  const url = `http://127.0.0.1:${(webhook.address() as AddressInfo).port}`;
  const shipped = await readFile(join(ROOT, "deploy/alertmanager/alertmanager.yml"), "utf8");
  const { route, receivers, ...rest } = parse(shipped) as Config;
  const config = {
    ...rest,
    route: { ...route, ...HURRIED, routes: route.routes.map((one) => ({ ...one, ...HURRIED })) },
    receivers: receivers.map(({ name }) => ({ name, webhook_configs: [{ url }] })),
  };
  await mkdir(directory, { recursive: true });
  await writeFile(join(directory, "alertmanager.yml"), stringify(config));
  const host = `127.0.0.1:${await freePort()}`;
  const server = await spawnLogged({
    name: "alertmanager",
    ...(await relocate(command, directory)),
    args: [
      `--config.file=${join(directory, "alertmanager.yml")}`,
      `--storage.path=${join(directory, "data")}`,
      `--web.listen-address=${host}`,
      "--cluster.listen-address=",
    ],
    logFile: join(directory, "alertmanager.log"),
  });
  await awaitReady("Alertmanager", `http://${host}`, server);
  return {
    host,
    received: received as readonly ReceivedAlert[],
    stop: async () => {
      await server.stop();
      webhook.close();
    },
  };
}
