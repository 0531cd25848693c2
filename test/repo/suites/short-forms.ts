/** How CI runs a script of package.json. */
export type ShortForm =
  /** `short-forms.integration.test.ts` runs the script with these arguments. */
  | { readonly args: string }
  /** CI plays the short scenarios of this group. */
  | { readonly group: string }
  /** CI does the script's work already, where this file has this text. */
  | { readonly file: string; readonly text: string };

const inTestAll = (text: string): ShortForm => ({ file: "scripts/lib/tests.mjs", text });
const inCi: ShortForm = { file: ".ci/run", text: "npm run --silent test:all" };
/** An installation from git makes npm run `prepare`, which runs the same file as `build`. */
const inInstallation: ShortForm = {
  file: "test/e2e/integration/package.test.ts",
  text: 'npm install "git+file://',
};

/** A test fails for a script that is missing here. */
export const SHORT_FORMS: Readonly<Record<string, ShortForm>> = {
  setup: { args: "" },
  quorate: { args: "--version" },
  bench: { args: "rates --nodes 3 --rate 5 --warm 1 --seconds 1" },
  fuzz: { args: "--frames 100 --seed 1" },
  sim: { args: "--seeds 1 --threads 1" },
  "sim:consensus": { args: "--seeds 3" },
  "sim:log": { args: "--seeds 1" },
  "check:observability": { args: "--short --order etcd" },
  "check:planted": { args: "lowest-lock-wins vote-journal-not-synced nonce-not-advanced" },
  "check:tla": { args: "--only Submission-crash.cfg" },
  "check:trace": { args: "test/models/trace/fixtures/consensus" },
  "test:release": { args: "--list" },
  "set-version": { args: "--help" },
  freeze: { args: "--help" },
  mutate: {
    args: "packages/bridge/src/deposits/rules/balance.ts --tests packages/bridge/src/deposits/rules/balance.test.ts",
  },

  scenarios: { file: "test/scenarios/scenarios.integration.test.ts", text: '"main.ts"' },
  attacks: { group: "attacks" },
  "bench:chain": { group: "bench" },
  chaos: { group: "chaos" },
  "chaos:submitter": { group: "submitter" },
  load: { group: "load" },
  profiles: { group: "profiles" },

  demo: { file: "test/e2e/integration/package.test.ts", text: '"npx quorate demo"' },
  build: inInstallation,
  prepare: inInstallation,
  "pack:client": { file: "test/e2e/integration/clients.test.ts", text: "scripts/pack-client.mjs" },
  "build:contracts": {
    file: "packages/evm/src/recorder/recorder-build.test.ts",
    text: "toMatchFileSnapshot",
  },
  "build:dashboard": { file: "packages/dashboard/src/dist-assets.test.ts", text: "buildPage()" },
  "test:compose": {
    file: "test/deploy/compose/compose.integration.test.ts",
    text: "await runCompose(",
  },
  "test:browser": inTestAll("test/e2e/browser/main.ts"),
  "test:vitest": inTestAll('[vitest, "run"'),
  typecheck: inTestAll('command: "tsc", args: ["-b"]'),
  lint: inTestAll('command: "oxlint", args: ["--type-aware"]'),
  format: inTestAll('command: "biome", args: ["format", "."]'),
  "format:check": inTestAll('command: "biome", args: ["format", "."]'),
  check: inTestAll("const STATIC_CHECKS"),
  test: inCi,
  "test:all": inCi,
  "test:gated": inTestAll("dueGates()"),
};
