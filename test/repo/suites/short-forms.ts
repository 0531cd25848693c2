/** How CI runs a script of package.json, or a part of one. */
export type ShortForm =
  /** `short-forms.integration.test.ts` runs the script with these arguments. */
  | { readonly args: string }
  /** CI does the script's work already, where this file has this text. */
  | { readonly file: string; readonly text: string };

const inTestAll = (text: string): ShortForm => ({ file: "scripts/lib/tests.mjs", text });
const inCi: ShortForm = { file: ".ci/run", text: "npm run --silent test:all" };
/** An installation from git makes npm run `prepare`, which runs the same file as `build`. */
const inInstallation: ShortForm = {
  file: "test/e2e/integration/package.test.ts",
  text: 'npm install "git+file://',
};

/** A test fails for a script or part that is missing here. */
export const SHORT_FORMS: Readonly<Record<string, ShortForm>> = {
  setup: { args: "" },
  quorate: { args: "--version" },
  bench: { args: "rates --nodes 3 --rate 5 --warm 1 --seconds 1" },
  "sim fuzz": { args: "--frames 100 --seed 1" },
  "sim etcd": { args: "--seeds 1 --threads 1" },
  "sim consensus": { args: "--seeds 3" },
  "sim bft": { args: "--seeds 1" },
  "sim questions": { args: "--seeds 1 --scene recipes --mode etcd" },
  "check observability": { args: "--short --order etcd" },
  "check planted": { args: "lowest-lock-wins vote-journal-not-synced nonce-not-advanced" },
  "check tla": { args: "--only Submission-crash.cfg" },
  "check trace": { args: "test/models/trace/fixtures/consensus" },
  "test:release": { args: "--list" },
  "release version": { args: "--help" },
  "release freeze": { args: "--help" },
  "check mutate": {
    args: "packages/bridge/src/deposits/rules/balance.ts --tests packages/bridge/src/deposits/rules/balance.test.ts",
  },

  scenarios: { file: "test/scenarios/scenarios.integration.test.ts", text: '"main.ts"' },

  demo: { file: "test/e2e/integration/package.test.ts", text: '"npx quorate demo;' },
  build: inInstallation,
  prepare: inInstallation,
  "build client": { file: "test/e2e/integration/clients.test.ts", text: "scripts/pack-client.mjs" },
  "generate contracts": {
    file: "packages/evm/src/recorder/recorder-build.test.ts",
    text: "toMatchFileSnapshot",
  },
  "generate docs": { file: "packages/api/src/openapi.test.ts", text: "toMatchFileSnapshot" },
  "check compose": {
    file: "test/deploy/compose/compose.integration.test.ts",
    text: "await runCompose(",
  },
  "check browser": inTestAll("test/e2e/browser/main.ts"),
  format: inTestAll('command: "biome", args: ["format", "."]'),
  check: inTestAll("const STATIC_CHECKS"),
  test: inCi,
  "test:all": inCi,
  "check gated": inTestAll("dueGates()"),
};
