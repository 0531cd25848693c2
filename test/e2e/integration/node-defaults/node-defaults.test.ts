import { execFile, fork } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { appCommand } from "@quorate/dev/apps";
import { expect, onTestFinished, test } from "vitest";

const SOURCE = "--conditions=@quorate/source";
const IMPORTS = `
  import { once } from "node:events";
  import inspector from "node:inspector";
  import net from "node:net";
  import { configureNode } from "@quorate/platform/settings/configure-node";`;
/** Prints the attempt timeout and whether SIGUSR1 is handled, when the process ends. */
const REPORT = `data:text/javascript,${encodeURIComponent(`
  import net from "node:net";
  process.on("exit", () =>
    console.log(net.getDefaultAutoSelectFamilyAttemptTimeout(), process.listenerCount("SIGUSR1") > 0));`)}`;

async function lastLineOf(args: readonly string[], env = {}): Promise<string | undefined> {
  const options = { cwd: import.meta.dirname, env: { ...process.env, ...env } };
  const { stdout } = await promisify(execFile)(process.execPath, args, options);
  return stdout.trim().split("\n").at(-1);
}

const evaluate = (code: string, flags: readonly string[] = [], env = {}) =>
  lastLineOf([SOURCE, "--inspect-port=0", ...flags, "--input-type=module", "-e", code], env);

test("every client reaches a distant host that has both address families", async () => {
  const execArgv = [SOURCE, "--no-deprecation"];
  const child = fork(join(import.meta.dirname, "far-clients.ts"), { execArgv });
  onTestFinished(() => void child.kill("SIGKILL"));
  const [names] = await once(child, "message");
  expect(names).toContain("postgres");
  for (const name of names) {
    let hasHeard = false;
    const server = createServer((socket) =>
      socket.on("error", () => {}).on("data", () => (hasHeard = true)),
    );
    onTestFinished(() => void server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    child.send({ name, port: server.address().port });
    await expect.poll(() => hasHeard, { message: name, timeout: 20_000 }).toBe(true);
  }
});

// The observer, its watch, the relay and `dev` are commands of the command line.
test.each(["@quorate/node", "@quorate/submitter", "@quorate/cli"] as const)(
  "%s configures Node.js",
  async (app) => {
    expect(await lastLineOf(["--import", REPORT, ...appCommand(app), "--help"])).toBe("1000 true");
  },
);

test("SIGUSR1 opens no debugger, and one that it has opened during the start is closed", async () => {
  const printed = await evaluate(`${IMPORTS}
    const alive = setInterval(() => {}, 10);
    process.kill(process.pid, "SIGUSR1");
    while (inspector.url() === undefined) await new Promise(setImmediate);
    configureNode();
    const isHandled = process.listenerCount("SIGUSR1") > 0;
    process.kill(process.pid, "SIGUSR1");
    await once(process, "SIGUSR1");
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    clearInterval(alive);
    console.log(isHandled, inspector.url());`);
  expect(printed).toBe("true undefined");
});

test("an operator's own flags still apply", async () => {
  const flags = ["--inspect=127.0.0.1:0", "--network-family-autoselection-attempt-timeout=300"];
  const code = `${IMPORTS}
    configureNode();
    console.log(net.getDefaultAutoSelectFamilyAttemptTimeout(), inspector.url() !== undefined);`;
  expect(await evaluate(code, flags)).toBe("300 true");
  expect(await evaluate(code, [], { NODE_OPTIONS: flags.join(" ") })).toBe("300 true");
});

test("importing a library leaves its host's process unchanged", async () => {
  const imports = `
    import "@quorate/api";
    import "@quorate/platform/settings";
    import "../../../../packages/bridge/src/consumer/kit.ts";`;
  const flags = ["--import", REPORT];
  expect(await evaluate(imports, flags)).toBe(await evaluate("0", flags));
});
