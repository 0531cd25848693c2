import { join } from "node:path";
import { askRpc, freePort, spawnLogged, waitReady } from "@quorate/dev/servers";
import { installLocked } from "../../../kit/foreign.ts";

/** Each with its defaults: it mines only for transactions, and lacks the usual CREATE2 factory. */
const PROGRAMS = {
  hardhat: ["hardhat/dist/src/cli.js", "node", "--hostname", "127.0.0.1", "--port"],
  ganache: ["ganache/dist/node/cli.js", "--server.host", "127.0.0.1", "--server.port"],
};

/** Resolves to the project's folder. */
export const installChains = (): Promise<string> =>
  installLocked(import.meta.dirname, { "hardhat.config.js": "export default {};\n" });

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
