import { DatabaseSync } from "node:sqlite";
import { deployGuardedBridge, logHashOf } from "@quorate/bridge/chain";
import { runObserver, runRoutes } from "@quorate/bridge/observer";
import { observerSchema } from "@quorate/platform/settings";
import { memoryLogger } from "@quorate/testkit";
import { expect, test } from "vitest";
import { startBridgeChains } from "../../testing/bridge-stage.ts";
import { lineOf, quorate } from "../../testing/fixtures.ts";

const { destination, guardians, scratch, save, skipDelay, stage } = await startBridgeChains();

/** It names neither a node nor a token. */
function configOf({ config }, guardian) {
  const keyFile = save("guardian.key", guardian.privateKey);
  const watch = { rpcUrls: [destination.rpcUrl], startBlock: 0, pollMs: 100, keyFile };
  return { ...config, watch: { ...watch, standalone: true }, stateFile: scratch("observer.db") };
}

async function watchUntilApproved(bridge, guardian, log) {
  const stop = new AbortController();
  const settings = observerSchema.parse(configOf(bridge, guardian));
  const running = runObserver(settings, { logger: memoryLogger(), signal: stop.signal });
  const approvers = () => bridge.guard.approversOf(logHashOf(bridge.route, log));
  try {
    await expect.poll(approvers, { timeout: 30_000 }).toContain(guardian.address);
  } finally {
    stop.abort();
    await running;
  }
}

test("watches without a node approve a hold, also one that release 0.4.0 has read and forgotten", async () => {
  const bridge = await stage(deployGuardedBridge, { approvalsRequired: 2 });
  const log = await bridge.finalDeposit(500n);
  await bridge.recordAndPresent(log);
  await watchUntilApproved(bridge, guardians[0], log);
  await skipDelay();
  expect(await bridge.present(log, 1)).toEqual({ kind: "refused", error: "MissingApprovals" });

  const file = new DatabaseSync(scratch("observer.watch-guard.db"));
  file.exec(
    "DELETE FROM hold; UPDATE subject SET description = json_remove(description, '$.hasHolds')",
  );
  file.close();
  await watchUntilApproved(bridge, guardians[1], log);
  expect((await bridge.present(log, 1)).events).toMatchObject([{ kind: "paid", amount: 500n }]);
});

test("a watch without a node approves nothing while another of its routes covers the same deposits", async () => {
  const bridge = await stage(deployGuardedBridge, { approvalsRequired: 2 });
  const log = await bridge.finalDeposit(500n);
  await bridge.recordAndPresent(log);
  const config = configOf(bridge, guardians[0]);
  const routeOf = (name, consumer) => ({
    name,
    written: { source: config.source.address, consumer },
    settings: observerSchema.parse({
      ...config,
      destination: { ...config.destination, consumer },
      stateFile: scratch(`observer-${name}.db`),
    }),
  });
  const routes = [routeOf("own", bridge.route.consumer), routeOf("other", `0x${"dd".repeat(20)}`)];
  const stop = new AbortController();
  const logger = memoryLogger();
  const running = runRoutes(routes, { logger, signal: stop.signal });
  try {
    await expect
      .poll(() => JSON.stringify(logger.records), { timeout: 30_000 })
      .toMatch(/approves no hold.*paid twice/);
  } finally {
    stop.abort();
    await running;
  }
  expect(await bridge.guard.approversOf(logHashOf(bridge.route, log))).toEqual([]);
});

test.each([
  [{}, /^warn guard approvals: it is a basic guard/m],
  [
    { approvalsRequired: 3 },
    /^ok guard approvals: .*3 of 3.*\nwarn spare guardian.*\nok watch approver/m,
  ],
])(
  "doctor checks a watch without a node, and names the kind of guard: %j",
  async (settings, line) => {
    const config = configOf(await stage(deployGuardedBridge, settings), guardians[0]);
    const { code, stdout } = await quorate(
      "doctor",
      "--json",
      "--config",
      save("observer.json", config),
    );
    const lines = JSON.parse(stdout).checks.map(lineOf).join("\n");
    expect({ code, lines }).toEqual({ code: 0, lines: expect.stringMatching(line) });
  },
);
