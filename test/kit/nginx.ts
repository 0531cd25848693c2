import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { freePort, spawnLogged, waitReady } from "@quorate/dev/servers";

/** Starts nginx on a free port of 127.0.0.1. @param locations the content of its `server` block */
export async function startNginx(directory: string, locations: string) {
  const { findNginx } = await import(join(import.meta.dirname, "../../scripts/lib/nginx.mjs"));
  const command: string = await findNginx();
  const port = await freePort();
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
  const config = `
    daemon off;
    master_process off;
    pid nginx.pid;
    events {}
    http {
      access_log off;
      ${temporary.map((name) => `${name}_temp_path ${name};`).join("\n")}
      server {
        listen 127.0.0.1:${port};
        ${locations}
      }
    }`;
  await writeFile(join(directory, "nginx.conf"), config);
  const args = ["-p", directory, "-c", "nginx.conf", "-e", "stderr"];
  const logFile = join(directory, "nginx.log");
  const running = await spawnLogged({ name: "nginx", command, args, logFile });
  const url = `http://127.0.0.1:${port}`;
  const answers = async (signal: AbortSignal): Promise<boolean> =>
    (await fetch(url, { method: "HEAD", signal }).catch(() => null)) !== null;
  await waitReady(running, answers, { name: "nginx", timeoutMs: 30_000 });
  return { url, stop: () => running.stop() };
}
