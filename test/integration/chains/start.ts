import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { cp, mkdir, mkdtemp, rename, writeFile } from "node:fs/promises";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { askRpc, freePort, spawnLogged, waitReady } from "@quorate/devkit";

const CACHE = join(import.meta.dirname, "../../../.cache");
const LOCK = join(import.meta.dirname, "package-lock.json");
/** Each with its defaults: it mines only for transactions, and lacks the usual CREATE2 factory. */
const PROGRAMS = {
  hardhat: ["hardhat/dist/src/cli.js", "node", "--hostname", "127.0.0.1", "--port"],
  ganache: ["ganache/dist/node/cli.js", "--server.host", "127.0.0.1", "--server.port"],
};

/** Installs what the lock file pins, once. Resolves to the project's folder. */
export async function installChains(): Promise<string> {
  const hash = createHash("sha256").update(readFileSync(LOCK)).digest("hex");
  const project = join(CACHE, `chains-${hash.slice(0, 16)}`);
  if (existsSync(project)) return project;
  await mkdir(CACHE, { recursive: true });
  const draft = await mkdtemp(`${project}-`);
  for (const name of ["package.json", "package-lock.json"])
    await cp(join(import.meta.dirname, name), join(draft, name));
  await writeFile(join(draft, "hardhat.config.js"), "export default {};\n");
  // On an older Node, npm leaves Hardhat's EVM out.
  const env = { ...process.env, PATH: dirname(process.execPath) + delimiter + process.env["PATH"] };
  const flags = ["--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline"];
  await promisify(execFile)("npm", ["ci", ...flags], { cwd: draft, env });
  await rename(draft, project);
  return project;
}

/** The project has no Solidity, so Hardhat downloads no compiler. */
export async function startChain(name: keyof typeof PROGRAMS, project: string, directory: string) {
  const port = await freePort();
  const [script = "", ...flags] = PROGRAMS[name];
  const server = await spawnLogged({
    name,
    command: process.execPath,
    args: [join(project, "node_modules", script), ...flags, String(port)],
    cwd: project,
    env: { HOME: directory, HARDHAT_DISABLE_TELEMETRY: "true" },
    logFile: join(directory, `${name}.log`),
  });
  const rpcUrl = `http://127.0.0.1:${port}`;
  const answers = async () => (await askRpc(rpcUrl, "eth_chainId", [])) !== null;
  await waitReady(server, answers, { name, timeoutMs: 120_000 });
  return { rpcUrl, stop: () => server.kill() };
}
