import { defineConfig } from "vitest/config";
import { GATES } from "./scripts/lib/gates.mjs";

/**
 * Node loads the modules itself, which takes less CPU than Vite's runner. Workspace packages
 * resolve to their TypeScript source, so tests never run against a stale build.
 */
const NATIVE = {
  experimental: { viteModuleRunner: false, nodeLoader: false },
  execArgv: ["--conditions=@quorate/source"],
};
/** The same with vitest's loader, which `vi.mock` needs. */
const MOCKING = { ...NATIVE, experimental: { viteModuleRunner: false, nodeLoader: true } };

/** What comes about soon does so later on a busy machine. */
const POLL = { expect: { poll: { timeout: 20_000 } } };
const CLEANING = { setupFiles: ["test/kit/after-each-file.ts"] };
/** Real servers, real processes: they wait much, so two cores carry three files at a time. */
const REAL = {
  ...POLL,
  ...CLEANING,
  isolate: false,
  maxWorkers: 3,
  sequence: { groupOrder: 1 },
  testTimeout: 240_000,
  hookTimeout: 240_000,
};
const INTEGRATION = "**/*.integration.test.ts";
/** Whole worlds that run for minutes. */
const WORLDS = ["test/{e2e/integration,sim/outages}/**/*.test.ts"];
/**
 * The slowest tests without servers. They sweep over many cases, simulate whole processes or run a
 * compiler. They would more than double the time of `npm test`, so `test:all` runs them.
 */
const SWEEPS = [
  "test/{deploy/observability,e2e/matrix,scenarios,sim/delivery,sim/property,sim/watch}/**/*.test.ts",
  "test/sim/ordering/{bad-day,handover,host,limits,reports,restart,snapshots,turns}.test.ts",
  "test/upgrade/{examples,files,formats,rules,surface}.test.ts",
  "packages/evm/src/**/*-build.test.ts",
  "packages/{bridge/src/chain/readers,bridge/src/chain/source/receipt-stream,evm/src/calls/senders}.test.ts",
  "packages/cli/src/doctor/situations.test.ts",
  "packages/core/src/vote/frame-part.test.ts",
  "packages/{engine/src/trustee-node,etcd-mode/src/ordering/witness,etcd-mode/src/submitter/submitter-outages}.test.ts",
  "packages/ledger/src/ledger.test.ts",
  "packages/bridge/src/observer/{routes/routes,state,voting/voter}.test.ts",
  "packages/bridge/src/observer/source/{odd-blocks,provider-model,receipts,source}.test.ts",
  "packages/bridge/src/observer/watch/{omissions/omissions,watch}.test.ts",
  "packages/bft-mode/src/ordering/{replicated/tally,snapshots/snapshots}.test.ts",
  "packages/platform/src/settings/all-settings.test.ts",
];
/** Simulators that run for seconds. */
const SEEDED = ["test/sim/{bft-mode,consensus,questions}/**/*.test.ts"];
/** Simulator and model checks that run for minutes. The fuzzer counts coverage, so it needs a new process. */
const MODELS = ["test/{models/tla,models/trace,sim/etcd-mode,sim/fuzz}/**/*.test.ts"];
/**
 * Those two only compute, and `test:all` runs them at a low priority beside other tests. So none of
 * their tests may wait on the real clock, or set a timeout of its own.
 */
const COMPUTING = { maxWorkers: "100%", testTimeout: 1_200_000, hookTimeout: 1_200_000 };
/** Each adapter's contract suite on the real thing, the contract itself, and one cluster end to end. */
const SERVERS = [
  "packages/evm/src/recorder/recorder.integration.test.ts",
  "packages/*/src/**/*.contract.integration.test.ts",
  "packages/dev/src/cluster/local-cluster.integration.test.ts",
];
/**
 * These mostly wait for the timeouts of servers that are away or slow. Among the others each would
 * block a worker and leave a core idle, so `test:all` gives them one of their own.
 */
const WAITING = [
  "packages/cli/src/cluster/deploy/{deploy,recipes,submitter-tls}.integration.test.ts",
  "packages/cli/src/{doctor/doctor,operator-view}.integration.test.ts",
  "packages/etcd-mode/src/**/{given-servers,ranges,waits}.integration.test.ts",
  "test/e2e/integration/{failing-jobs,late-servers,stalled-log}.test.ts",
];
/** Each starts `dev up`, and the package on the usual ports, which other tests expect to be free. */
const DEV = ["test/e2e/integration/{clients,dev-keep,package}.test.ts"];
/** They run when their inputs have changed. */
const GATED = Object.values(GATES).flatMap(({ test, env }) => (env ? [] : [test]));
/** Clusters under load have the machine to themselves. */
const ALONE = ["test/scenarios/scenarios.integration.test.ts"];
const UNIT = {
  // The slowest property takes 20 s of a slow core.
  testTimeout: 90_000,
  hookTimeout: 90_000,
  // The default leaves one core idle, which is half of a small machine.
  maxWorkers: "100%",
  ...POLL,
  // Modules are loaded once a worker, not once a file: a third of the CPU time.
  isolate: false,
  setupFiles: ["test/kit/before-each-unit-file.ts"],
};
const NEVER = ["**/node_modules/**", "**/dist/**"];

// `npm test` runs "unit" and "servers", `npm run test:all` the others too (scripts/lib/tests.mjs).
export default defineConfig({
  test: {
    tags: [{ name: "slow", description: "Only `npm run test:release` has the time for it." }],
    projects: [
      {
        name: "unit",
        include: ["packages/*/{src,page}/**/*.test.ts", "test/**/*.test.ts"],
        exclude: [INTEGRATION, ...SWEEPS, ...WORLDS, ...SEEDED, ...MODELS, ...NEVER],
        ...UNIT,
      },
      { name: "sweeps", include: SWEEPS, exclude: [INTEGRATION, ...NEVER], ...UNIT },
      {
        name: "seeded",
        include: SEEDED,
        exclude: [INTEGRATION, ...NEVER],
        ...COMPUTING,
        isolate: false,
      },
      {
        name: "models",
        include: MODELS,
        exclude: [INTEGRATION, ...GATED, ...NEVER],
        ...COMPUTING,
        ...MOCKING,
      },
      { name: "servers", include: SERVERS, ...REAL },
      {
        name: "long",
        include: [INTEGRATION, ...WORLDS],
        exclude: [...SERVERS, ...WAITING, ...DEV, ...GATED, ...ALONE, ...NEVER],
        ...REAL,
      },
      { name: "dev", include: DEV, ...CLEANING, maxWorkers: 2, sequence: { groupOrder: 2 } },
      { name: "gated", include: GATED, ...REAL, ...COMPUTING, sequence: { groupOrder: 3 } },
      { name: "waiting", include: WAITING, ...REAL, maxWorkers: 1, sequence: { groupOrder: 5 } },
      { name: "alone", include: ALONE, maxWorkers: 1, sequence: { groupOrder: 4 } },
    ].map((test) => ({ test: { ...NATIVE, ...test } })),
  },
});
