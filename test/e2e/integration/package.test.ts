// @module-tag dev
//
// Installs Quorate as a newcomer does: in an empty folder, with an empty home, and without root.
// It installs the packed dist/ of this checkout. With INSTALL_BY=git, as in
// its gate, or INSTALL_BY=root, npm builds the package from a copy of the sources, which takes minutes.

import { execFile } from "node:child_process";
import { existsSync, globSync, readFileSync } from "node:fs";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { VERSION } from "@quorate/platform/settings/version";
import { afterAll, beforeAll, expect, test } from "vitest";
import { bundleRelease } from "../../../scripts/lib/bundler.mjs";
import { locate, whatIsMissing } from "../../deploy/helm/kubernetes.ts";
import { deadLinks } from "../../kit/dead-links.ts";
import { readTutorial, STEP_END } from "./tutorial.ts";

const ROOT = join(import.meta.dirname, "../../..");
const NOBODY = 65_534;
const SLOW = { timeout: 400_000 };
const INSTALL_BY = process.env["INSTALL_BY"] ?? "dist";
const INSTALL = {
  git: 'npm install "git+file://$SOURCE" --allow-git=all',
  root: '(cd "$SOURCE" && npm pack) && npm install "$SOURCE"/*.tgz',
  dist: 'npm install "$SOURCE"/*.tgz',
}[INSTALL_BY];

const run = promisify(execFile);
const scratch = await mkdtemp(join(tmpdir(), "quorate-package-"));
const [source, home, project] = ["source", "my home", "my project"].map((name) =>
  join(scratch, name),
);
const cache = join(home, ".cache/quorate");
const isRoot = process.getuid() === 0;
const env = {
  // Only what leads to the registries is inherited.
  ...Object.fromEntries(
    Object.entries(process.env).filter(([name]) => /proxy$|cert|^corepack_(?!home)/i.test(name)),
  ),
  npm_config_registry: (await run("npm", ["config", "get", "registry"])).stdout.trim(),
  npm_config_audit: "false",
  PATH: [dirname(process.execPath), "/usr/bin", "/bin"].join(delimiter),
  HOME: home,
  SOURCE: source,
};

const type = (line: string) =>
  run("sh", ["-c", line], { cwd: project, env, ...(isRoot && { uid: NOBODY, gid: NOBODY }) }).catch(
    (error) => expect.fail(`${error.message}\n${error.stdout}`),
  );

/** The checkout as it is now, with what is not yet committed. */
async function copySources() {
  const commit = "git -c user.name=test -c user.email=test@example.org commit -qm release";
  const snapshot = `git init -q && git --work-tree="$0" add -A && git checkout -q . && ${commit}`;
  await run("sh", ["-c", snapshot, ROOT], { cwd: source });
}

async function packBundles() {
  const dist = await bundleRelease(join(ROOT, ".cache", "packed"));
  await run("npm", ["pack", dist], { cwd: source });
}

beforeAll(async () => {
  for (const folder of [source, home, project]) await mkdir(folder);
  await writeFile(join(project, "package.json"), "{}");
  await (INSTALL_BY === "dist" ? packBundles() : copySources());
  if (isRoot) await run("chown", ["-R", `${NOBODY}:${NOBODY}`, scratch]);
  await type(INSTALL);
  await rm(source, { recursive: true });
  // Else npx would look for a package of this name in the registry.
  expect(existsSync(join(project, "node_modules/.bin/quorate"))).toBe(true);
}, SLOW.timeout);

afterAll(async () => {
  if (existsSync(join(project, ".quorate"))) await type("npx quorate dev down");
  await rm(scratch, { recursive: true, force: true });
}, SLOW.timeout);

test("the command runs, and neither it nor the installation brings a server", SLOW, async () => {
  const { stdout } = await type("npx quorate --version");
  expect(stdout).toBe(`${VERSION}\n`);
  expect((await type("npx quorate node --help")).stdout).toContain("Usage: quorate node");
  expect((await type("npx quorate vote || echo $?")).stdout).toBe("2\n");
  const servers = "find . ~ -type f '(' -name etcd -o -name postgres -o -name anvil ')'";
  expect((await type(servers)).stdout).toBe("");
  expect((await type("ls node_modules")).stdout).toBe("quorate\n");
  await type("cd node_modules/quorate && ls LICENSE sql/grants.sql");
});

function expectWholeManual(root: string): void {
  const files = globSync("**", { cwd: root });
  expect(files).toEqual(expect.arrayContaining(["README.md", "docs/start/install.md"]));
  expect(deadLinks(root, files)).toEqual([]);
}

test("the manual is whole, and a message leads to its page", SLOW, async () => {
  expectWholeManual(join(project, "node_modules/quorate"));
  const { stdout } = await type("npx quorate observe --help");
  const [line] = /quorate docs \S+/.exec(stdout) ?? expect.fail(stdout);
  expect((await type(`npx ${line}`)).stdout).toMatch(/^# The observer/);
  const bundles = globSync(join(project, "node_modules/quorate/**/*.bundle.js"));
  expect(bundles).toHaveLength(3);
  for (const file of bundles)
    expect(readFileSync(file, "latin1").match(/\b(archive|docs\/\w+)\/[\w-]+\.md/g)).toBeNull();
});

test.skipIf(whatIsMissing())(
  "the chart has its alerts, in the package and in dist/",
  async () => {
    const values = "order=etcd,image.repository=q,monitoring.monitors=true,monitoring.alerts=true";
    const render = async (root: string) => {
      const chart = join(root, "deploy/helm/quorate-trustee");
      return (await run(locate("helm"), ["template", "frida", chart, `--set=${values}`])).stdout;
    };
    const installed = join(project, "node_modules/quorate");
    const expected = await render(ROOT);
    expect(expected).toContain("alert: QuorumLost");
    for (const root of INSTALL_BY === "dist" ? [installed] : [installed, join(installed, "dist")]) {
      expect(await render(root)).toBe(expected);
      expect((await type(`"${root}/deploy/helm/move-in.sh" || echo $?`)).stdout).toBe("2\n");
    }
  },
  SLOW.timeout,
);

test("the demo fetches the missing servers into the user's cache, and passes", SLOW, async () => {
  const { stdout, stderr } = await type("npx quorate demo; echo exit $?");
  const deviations = stdout.match(/✘ expected.*(\n {4}.*)*|.*exited unexpectedly.*/g);
  expect(stdout, `${deviations?.join("\n") ?? stderr}`).toContain(
    "8 of 8 scenarios ended as expected",
  );
  expect(stdout).toMatch(/\nexit 0\n$/);
  expect(stdout).not.toContain(" unknown");
  for (const server of ["etcd", "anvil"])
    if ((await type(`command -v ${server} || true`)).stdout === "")
      expect(stderr).toContain(`into ${cache}/${server}`);
});

test("demo --bridge pays 25 ether once, and prints the demo's document", {
  ...SLOW,
  tags: "slow",
}, async () => {
  const document = JSON.parse((await type("npx quorate demo --bridge --json")).stdout);
  const hash = document.scenarios[0].value;
  expect(BigInt(hash)).toBeGreaterThan(2n ** 64n);
  expect(document).toEqual({
    ok: true,
    components: expect.objectContaining({ quorate: VERSION }),
    scenarios: [
      {
        name: "bridge",
        txId: expect.stringMatching(/^0x[0-9a-f]{64}:1$/),
        status: "CONFIRMED",
        value: hash,
        onChainValue: hash,
        chainTxHash: expect.stringMatching(/^0x[0-9a-f]{64}$/),
        banned: [],
        violations: [],
        votes: { [hash]: 5 },
        latencyMs: expect.any(Number),
        etcd: expect.objectContaining({ status: "CONFIRMED" }),
        postgres: expect.objectContaining({ voteHistory: 5 }),
        deviations: [],
        ok: true,
        bridge: expect.objectContaining({ paidWei: "25000000000000000000", payments: 1 }),
      },
    ],
  });
});

test("quorate/consumer has types that need no other package", SLOW, async () => {
  const program = `import { fetchRow, keyOf, resultOf } from "quorate/consumer";
    const cluster = { rpc: "", recorder: "", clusterId: "dev" };
    export const value: bigint | null = await resultOf(cluster, "tx-1", "finalized");
    const found = await fetchRow(cluster, "list-1", { url: "", key: 1n }, "finalized");
    export const proof: readonly string[] | undefined = found?.proof;
    // @ts-expect-error An id is a string.
    keyOf("dev", 1);`;
  await writeFile(join(project, "typed.mts"), program);
  const flags = ["--noEmit", "--strict", "--module", "nodenext", "typed.mts"];
  await run(join(ROOT, "node_modules/.bin/tsc"), flags, { cwd: project }).catch((error) =>
    expect.fail(`${error.message}\n${error.stdout}`),
  );
});

test.for([
  ["bridge/tutorial.md", 9],
  ["build/pay-a-list.md", 4],
] as const)("the commands of %s print what it shows", SLOW, async ([page, shown]) => {
  const { installation, script, outputs } = readTutorial(page);
  expect(installation).toContain("npm install git+file://");
  const printed = (await type(script)).stdout.split(STEP_END);
  expect(outputs).toHaveLength(shown);
  for (const { step, pattern } of outputs) expect(printed[step]).toMatch(pattern);
});

test("the example payout compiles quietly with what the tutorial installed", SLOW, async () => {
  const source = "node_modules/quorate/contracts/examples/ListPayout.sol";
  const paths = "--base-path . --include-path node_modules --output-dir payout";
  const { stdout, stderr } = await type(`node_modules/.bin/solcjs --bin ${paths} ${source}`);
  expect(stdout + stderr).toBe("");
  expect(globSync("payout/*_ListPayout.bin", { cwd: project })).toHaveLength(1);
});

test("dev up puts a value on the chain, by the lines that it prints", SLOW, async () => {
  const { stdout, stderr } = await type("npx quorate dev up --detach");
  expect(stderr).not.toContain("fetching");
  const printed = (words: string) =>
    stdout.split("\n").find((line) => line.includes(words)) ?? expect.fail(stdout);
  // Another cluster may have the usual ports.
  env.QUORATE_NODE = /export QUORATE_NODE=(.*)/.exec(stdout)?.[1];
  expect((await type(printed("ask report-1 42 --all"))).stdout).toContain("is answered");
  expect((await type(printed("trustee list"))).stdout).toContain("trustee-5");
});

// These two use the cluster of the test above.

test("a strict TypeScript program votes by the client, and reads by the kit", SLOW, async () => {
  const program = `import { readFileSync } from "node:fs";
    import { createNodeClient, type TransactionView } from "quorate/client";
    import { resultOf } from "quorate/consumer";
    const { directory, nodes, chain, clusterId } = JSON.parse(readFileSync(".quorate/dev/state.json", "utf8")).summary;
    const clients = (nodes as { nodeId: string; url: string }[]).map(({ nodeId, url }) =>
      createNodeClient({ url, token: readFileSync(directory + "/cluster/" + nodeId + "/vote.token", "utf8").trim() }));
    await Promise.all(clients.map((client) => client.vote("typed", "77")));
    let tx: TransactionView | null = null;
    while (tx?.status !== "CONFIRMED") tx = await clients[0].transaction("typed", { until: ["CONFIRMED"] });
    // @ts-expect-error A status is one of a few words.
    if (tx.status === "DONE") throw new Error();
    const cluster = { rpc: chain.rpcUrl, recorder: chain.contractAddress, clusterId };
    console.log(tx.status, await resultOf(cluster, "typed", "latest"));`;
  await writeFile(join(project, "voter.mts"), program);
  const types = ["--types", "node", "--typeRoots", join(ROOT, "node_modules/@types")];
  const flags = ["--strict", "--module", "nodenext", ...types, "voter.mts"];
  await run(join(ROOT, "node_modules/.bin/tsc"), flags, { cwd: project }).catch((error) =>
    expect.fail(`${error.message}\n${error.stdout}`),
  );
  expect((await type("node voter.mjs")).stdout).toBe("CONFIRMED 77n\n");
});

test.runIf(INSTALL_BY !== "dist")("dist/ alone is a whole package too", SLOW, async () => {
  const pack = "npm pack --silent ../node_modules/quorate/dist";
  await type(
    `mkdir other && cd other && echo {} > package.json && npm install --offline "./$(${pack})"`,
  );
  expectWholeManual(join(project, "other/node_modules/quorate"));
  await type(
    `cd other && node --input-type=module -e 'import "quorate/client"; import "quorate/consumer"'`,
  );
  const { stdout } = await type("other/node_modules/.bin/quorate vote packed 1");
  expect(stdout).toContain("trustee-1 voted 1 on packed: RECORDED");
});
