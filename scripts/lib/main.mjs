import { delimiter, join } from "node:path";

import { mustRun, runAttached } from "./exec.mjs";
import { dueGates, GATES } from "./gates.mjs";
import { elapsed, SetupError, say } from "./log.mjs";
import { CACHE, ETCD_CACHE_BIN, MAINS, PROMETHEUS_CACHE_BIN, ROOT } from "./paths.mjs";
import { SERVERS, setup, tryToFetch } from "./setup.mjs";
import { runChecks, runGates, runTests, summaryLine } from "./tests.mjs";

const HELP = `Usage: node scripts/bootstrap.mjs <command> [args…]
   or: npm run <command> -- [args…]

Commands:
  setup     fetch what is needed into this checkout (packages, servers) and stop
  demo      run the whole system on this machine and show it working
  build     bundle node, submitter and command line into dist/, for an installation
  prepare   the same; npm runs it for npm pack and for an installation from git
  pack:client
            pack the TypeScript client into one file, for npm install FILE
  check     check format, types and lint only
  test      check format, types and lint, run the unit tests, the contract suites on real
            servers, and one cluster end to end; with arguments, only vitest with them:
            npm test -- packages/platform/src/settings
  test:all  the same, then the long suites: sweeps, faults, simulator, scenarios, browser
  test:gated
            run the tests of ${Object.keys(GATES).join(", ")} whose inputs have changed, or the
            named ones, and record that they passed. Until then test:all runs them too
  test:release
            run every long suite in both ordering modes, and print one table. That takes
            over two hours, and with --full about eight
  set-version
            set the version in all files: npm run set-version -- VERSION
  freeze    make this commit a release: npm run freeze -- VERSION
  scenarios run the scenarios of test/scenarios on real clusters: groups, names, or all
  attacks, chaos, chaos:submitter, load, profiles, bench:chain
            one group of them each: attacks on a cluster, ways to break it, submitters that are
            killed and deceived everywhere, sustained and peak loads, every kind of chain and
            provider, gas and speed of delivery to the chain
  bench     measure speed and cost: commit path, saturation, fixed rates, idle, growth
  fuzz      send mutated frames to a node's gossip handler and check what it does
  sim       run thousands of faulty worlds through the production code, each from one seed
  sim:consensus  the same for the BFT consensus protocol, with twins and lost disks
  sim:log   the same for whole nodes in BFT mode, with Byzantine nodes and new charters
  check:planted
            plant each known fault in the product, and expect its test to fail
  mutate    list the small changes to a file that no quick test notices: npm run mutate -- FILE
  check:tla
            check the TLA+ model, and that each mutant of it is caught
  check:trace
            check a run's recorded trace against the model, step by step
  test:compose
            build the images, run the compose stack on a real engine and check it
  test:browser
            test the web page of a real cluster with this system's Chromium
  check:observability
            check metrics, dashboards and alerts against a real cluster and a real Prometheus
  quorate   the command line: npm run quorate -- --help

Needs Node 20 or newer. Messages of this script go to standard error.
`;

const USAGE_ERROR = 2;
const PROGRAMS = ["cli", "node", "submitter"];
const BUNDLING_TOLD_MS = 1_500;
export const COMMANDS = {
  setup: runSetup,
  demo: (args) => runCommandLine(["demo", ...args]),
  quorate: (args) => runCommandLine(args),
  build: () => runSource("scripts/bundle.mjs", []),
  prepare: runPrepare,
  "pack:client": (args) => runSource("scripts/pack-client.mjs", args),
  fuzz: (args) => runSource("test/sim/fuzz/main.ts", args),
  scenarios: playScenarios,
  attacks: (args) => playScenarios(["--group", "attacks", ...args]),
  chaos: (args) => playScenarios(["--group", "chaos", ...args]),
  "chaos:submitter": (args) => playScenarios(["--group", "submitter", ...args]),
  load: (args) => playScenarios(["--group", "load", ...args]),
  profiles: (args) => playScenarios(["--group", "profiles", ...args]),
  bench: (args) => runSource("test/scenarios/bench.ts", args, SERVERS),
  "bench:chain": (args) => playScenarios(["--group", "bench", "gas", "chain", ...args]),
  sim: (args) => runSource("test/sim/etcd-mode/main.ts", args),
  "sim:consensus": (args) => runSource("test/sim/consensus/main.ts", args),
  "sim:log": (args) => runSource("test/sim/bft-mode/main.ts", args),
  "check:planted": (args) => runSource("test/mutants/planted/main.ts", args),
  mutate: (args) => runSource("test/mutants/mutate/main.ts", args),
  "check:tla": (args) => runSource("test/models/tla/main.ts", args),
  "check:trace": (args) =>
    runSource("test/models/trace/main.ts", args, args.includes("--demo") ? SERVERS : []),
  "test:compose": (args) => runSource("test/deploy/compose/main.ts", args),
  "test:browser": (args) => runSource("test/e2e/browser/main.ts", args, SERVERS),
  "check:observability": (args) =>
    runSource("test/deploy/observability/src/check.ts", args, [...SERVERS, "prometheus"]),
  check: runStaticChecks,
  test: (args) => withServers((tools) => runTests({ ...tools, args, all: false })),
  "test:all": (args) => withServers((tools) => runTests({ ...tools, args, all: true })),
  "test:gated": runGated,
  "test:release": (args) => runSource("test/repo/suites/main.ts", args),
  "set-version": (args) => runSource("test/upgrade/set-version.ts", args),
  freeze: (args) => runSource("test/upgrade/freeze.ts", args, SERVERS),
};

/** Runs one command; resolves to the exit code. */
export async function main([command, ...args]) {
  if (command === "--help" || command === "-h" || command === "help") {
    process.stdout.write(HELP);
    return 0;
  }
  if (command === undefined || !Object.hasOwn(COMMANDS, command)) {
    say(command === undefined ? "No command given.\n" : `Unknown command: ${command}\n`);
    process.stderr.write(HELP);
    return USAGE_ERROR;
  }
  try {
    return await COMMANDS[command](args);
  } catch (error) {
    if (!(error instanceof SetupError)) throw error;
    say(error.message);
    return 1;
  }
}

async function runSetup() {
  const startedMs = performance.now();
  await bundle(await setup(SERVERS), PROGRAMS);
  say(`ready, ${elapsed(startedMs)}. Next: npm run demo`);
  return 0;
}

async function runPrepare() {
  // pnpm runs this script too, at the end of the very installation that `setup` starts.
  if (process.env.npm_config_user_agent?.startsWith("pnpm/")) return 0;
  const { _PACOTE_NO_PREPARE_: gitUrl, npm_config_global, npm_config_install_links } = process.env;
  // npm would link its temporary clone into the global folder, delete the clone, and report success.
  if (gitUrl && npm_config_global === "true" && npm_config_install_links !== "true")
    throw new SetupError("To install from git with --global, add --install-links.");
  const node = await setup();
  say("bundling the programs into dist/…");
  await mustRun(node, [join(ROOT, "scripts", "bundle.mjs")]);
  return 0;
}

async function runSource(file, args, needs = []) {
  const node = await setup(needs);
  return runForUser(node, ["--conditions=@quorate/source", join(ROOT, file), ...args]);
}

/** `demo` and `dev up` fetch their servers themselves. */
async function runCommandLine(args) {
  const node = await setup();
  const [program] = await bundle(node, args[0] === "demo" ? PROGRAMS : ["cli"]);
  return runForUser(node, [program, ...args]);
}

/** Runs a program in the directory where the user typed the command, so that relative paths count from there. */
function runForUser(node, args) {
  // npm has changed to the checkout's root. Under another script, INIT_CWD is that script's.
  const isNpmScript = process.env.npm_lifecycle_event === process.argv[2] && process.cwd() === ROOT;
  const cwd = (isNpmScript && process.env.INIT_CWD) || process.cwd();
  return runAttached(node, args, { cwd, env: childEnv() });
}

/** Resolves to the files that run these programs. It is quick when their sources have not changed. */
async function bundle(node, names) {
  const script = join(ROOT, "scripts", "bundle.mjs");
  const slow = setTimeout(() => say("bundling the programs…"), BUNDLING_TOLD_MS);
  const outputs = await Promise.all(
    names.map((name) => mustRun(node, [script, MAINS[name]])),
  ).finally(() => clearTimeout(slow));
  return outputs.map((output) => output.trim().split("\n").at(-1));
}

async function playScenarios(args) {
  await tryPrometheus(await setup());
  return runSource("test/scenarios/main.ts", args, SERVERS);
}

/** Without it what looks at alerts is not run, and says so. */
async function tryPrometheus(node) {
  await tryToFetch(node, ["prometheus"]);
}

async function runStaticChecks() {
  await setup();
  return runChecks({ env: childEnv() });
}

async function runGated(args) {
  const known = Object.keys(GATES);
  if (args.some((name) => !known.includes(name))) {
    say(`Usage: npm run test:gated -- [${known.join("] [")}]`);
    return args.includes("--help") ? 0 : USAGE_ERROR;
  }
  const names = args.length > 0 ? args : dueGates();
  if (names.length > 0) return withServers((tools) => runGates({ ...tools, names }));
  say("Each gated test has passed with today's inputs.");
  return 0;
}

async function withServers(test) {
  let node;
  try {
    node = await setup(SERVERS);
    await tryPrometheus(node);
  } catch (error) {
    // Whoever reads only the last line must not take silence for success.
    say(error instanceof SetupError ? error.message : error.stack);
    process.stdout.write(`${summaryLine({ passed: 0, failed: 1 })}\n`);
    return 1;
  }
  // Each test process would otherwise strip the types of the same sources, and compile them.
  const env = { ...childEnv(), NODE_COMPILE_CACHE: join(CACHE, "compiled") };
  return test({ node, env });
}

function childEnv() {
  const path = [
    join(ROOT, "node_modules", ".bin"),
    ETCD_CACHE_BIN,
    PROMETHEUS_CACHE_BIN,
    process.env.PATH ?? "",
  ];
  return { ...process.env, PATH: path.join(delimiter) };
}
