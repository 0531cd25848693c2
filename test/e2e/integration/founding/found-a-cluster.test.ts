// Follows docs/operate/found-a-cluster.md in both ordering modes. Each organisation types the page's
// lines on its own machine, with its own name and endpoints. The test carries the public files
// between them, and does what people do with a wallet.

import { cpSync, globSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { askRpc, locateEtcd, startAnvil, startPostgres } from "@quorate/dev/servers";
import { expect, test } from "vitest";
import { ignoresRoles } from "../../../../packages/cli/src/doctor/versions/known-faults.ts";
import { namespacesUnfit } from "../../../scenarios/lib/cluster/namespaces.ts";
import { newDirectory, started } from "../world.ts";
import { installPrograms, Machine } from "./machine.ts";
import { makeNamespaces, type Network, PROVIDERS, shareLoopback } from "./network.ts";
import { type Block, type Mode, patternOf, readBlocks } from "./page.ts";

const FOUNDERS = ["anna", "ben", "cleo", "dora"];
const MEMBERS = ["etcd-1", "etcd-2", "etcd-3"];
const MACHINES = [...FOUNDERS, "frida", "operator", ...MEMBERS];
/** The machines for each comment that opens a block of the page. */
const ROLES = {
  "Each trustee": FOUNDERS,
  "The operator": ["operator"],
  "Each etcd member": MEMBERS,
  Anna: ["anna"],
  "Ben, and then Cleo": ["ben", "cleo"],
  Frida: ["frida"],
};
const POLLING = { timeout: 90_000, interval: 500 };

const scratch = await newDirectory();
const programs = await installPrograms(join(scratch, "bin"));
const unfit = namespacesUnfit();
const namespaces = unfit === null ? makeNamespaces(MACHINES, scratch) : null;
const [anvil, postgres] = await Promise.all([
  started(startAnvil({ blockTimeSeconds: 0.25 })),
  started(startPostgres({ dataDir: join(scratch, "postgres") })),
]);

/** A network, and the URLs at which its machines reach the test's servers. */
interface Site {
  readonly network: Network;
  readonly rpcUrls: readonly string[];
  readonly postgresUrl: string;
}

async function siteFor(mode: Mode): Promise<Site> {
  const { version } = await locateEtcd();
  const isRefused = mode === "etcd" && ignoresRoles(version);
  const reason = isRefused ? `etcd ${version} is refused beyond loopback: use .ci/servers` : unfit;
  if (reason !== null) console.warn(`The machines share one network, because ${reason}`);
  const network = namespaces === null || isRefused ? shareLoopback(MACHINES) : namespaces;
  const rpcUrls = await Promise.all(PROVIDERS.map((name) => network.expose(anvil.rpcUrl, name)));
  const postgresUrl = await network.expose(`${postgres.url}?sslmode=disable`, "db.example");
  return { network, rpcUrls, postgresUrl };
}

const accessKeyOf = (name: string): string => `access-key-of-${name}`;
const fund = (address: string) =>
  askRpc(anvil.rpcUrl, "anvil_setBalance", [address, "0xde0b6b3a7640000"]);

function find(pattern: RegExp, output: string): string {
  return pattern.exec(output)?.[1] ?? expect.fail(`${pattern} is not in:\n${output}`);
}

/** The organisations of one cluster. */
class Parties {
  /** The values of the page's placeholders, such as FINGERPRINT. */
  readonly words: Record<string, string> = {};
  /** The content of every file that has passed from one organisation to another. */
  readonly sent: string[] = [];
  readonly unplayed: Set<Block>;
  readonly site: Site;
  readonly #machines: ReadonlyMap<string, Machine>;

  constructor(directory: string, blocks: readonly Block[], site: Site) {
    this.site = site;
    this.unplayed = new Set(blocks);
    this.#machines = new Map(
      MACHINES.map((name) => [name, new Machine(name, directory, site.network, programs)]),
    );
  }

  machine(name: string): Machine {
    return this.#machines.get(name) ?? expect.fail(`there is no machine ${name}`);
  }

  send(from: string, file: string, to: string, savedAs: string): void {
    const content = readFileSync(this.machine(from).at(file), "utf8");
    const path = this.machine(to).at(savedAs);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content);
    this.sent.push(content);
  }

  /**
   * Types a block on each machine that its comment names, all at once. The first machine must print
   * what the page shows. Returns each machine's output.
   */
  async play(block: Block, { names = ROLES[block.who], code = 0 } = {}): Promise<string[]> {
    this.unplayed.delete(block);
    const outputs = await Promise.all(names.map((name) => this.#type(name, block, code)));
    for (const line of block.shown)
      expect.soft(outputs[0], line).toMatch(patternOf(this.site.network.adapt(line)));
    return outputs;
  }

  async #type(name: string, { lines }: Block, expectedCode: number): Promise<string> {
    const { rpcUrls, postgresUrl } = this.site;
    let said = "";
    for (const written of lines) {
      const line = written
        .replaceAll(/\b(anna|ben)\b/g, name)
        .replaceAll(/\b[A-Z]{4,}\b/g, (word) => this.words[word] ?? word)
        .replace(/'postgres:\S+'/, `'${postgresUrl}'`)
        .replaceAll(
          /https:\/\/((one|two|three)\.example)/g,
          (_, host, key) => `${rpcUrls[PROVIDERS.indexOf(host)]}/?${key}=${accessKeyOf(name)}`,
        );
      if (line.endsWith(" &")) {
        await this.machine(name).start(line.slice(0, -2));
        continue;
      }
      const { code, output } = await this.machine(name).run(line);
      expect(code, `${name}: ${line}\n${output}`).toBe(expectedCode);
      said += output;
    }
    return said;
  }

  /** Repeats a command at a trustee's node until it succeeds and prints the text. */
  async until(name: string, command: string, text: string): Promise<void> {
    const ask = () => this.machine(name).run(`quorate ${command} --config ${name}/node.json`);
    await expect.poll(ask, POLLING).toEqual({ code: 0, output: expect.stringContaining(text) });
  }

  /** The Quorate commands that a machine has run, such as "trustee join", without repeats. */
  commandsOf(name: string): readonly string[] {
    const commandOf = (line: string) =>
      /^quorate ((?:trustee |cluster )?\w+)/.exec(line)?.[1] ?? [];
    return [...new Set(this.machine(name).typed.flatMap(commandOf))];
  }
}

async function createAndFundKeys(parties: Parties, block: Block): Promise<void> {
  for (const output of await parties.play(block))
    await fund(find(/EVM account (0x\w{40})/, output));
}

/** Takes the operator's most powerful secrets offline, or puts them back. */
function moveSecrets(parties: Parties, from: string, to: string): void {
  const operator = parties.machine("operator");
  for (const name of ["etcd-authorities", "etcd-root.password", "submitter-authority"])
    renameSync(operator.at(from, name), operator.at(to, name));
}

/** Returns the output that has the fingerprint. */
async function deployWithEtcd(parties: Parties, blocks: readonly Block[]): Promise<string> {
  const [deploy, startMember, deployAgain, startSubmitter] = blocks;
  const [waiting] = await parties.play(deploy, { code: 1 });
  await fund(find(/Send .* to (0x\w{40})/, waiting));
  for (const member of MEMBERS) {
    const folder = parties
      .machine("operator")
      .at("prod/etcd-members", parties.site.network.adapt(`${member}.example`));
    cpSync(folder, parties.machine(member).at(), { recursive: true });
  }
  await parties.play(startMember);
  const [done] = await parties.play(deployAgain);
  await parties.play(startSubmitter);
  moveSecrets(parties, "prod", ".");
  return done;
}

function expectServersRunning(parties: Parties): void {
  for (const name of MACHINES)
    for (const server of parties.machine(name).running) expect(server.exit(), name).toBeNull();
}

function expectNoSecretSent(parties: Parties): void {
  const files = MACHINES.flatMap((name) =>
    globSync(parties.machine(name).at("**/*.{key,token,password}")),
  );
  expect(files.length).toBeGreaterThan(4 * FOUNDERS.length);
  // A key in PEM begins with a header, and ends with its public half.
  const lines = files.map((file) => find(/^([^-\n].{15,})$/m, readFileSync(file, "utf8")));
  const secrets = [...lines, ...MACHINES.map(accessKeyOf), new URL(parties.site.postgresUrl).host];
  const sent = parties.sent.join("\n");
  for (const secret of secrets) expect(sent).not.toContain(secret.replace(/^0x/, ""));
}

test.each<Mode>(["etcd", "BFT"])(
  "in %s mode, four organisations that share only public files answer a question, and a fifth joins",
  { timeout: 600_000 },
  async (mode) => {
    const blocks = readBlocks(mode);
    const parties = new Parties(join(scratch, mode), blocks, await siteFor(mode));
    const [createKeys, createCluster, ...rest] = blocks;
    const deployment = rest.splice(0, mode === "etcd" ? 4 : 1);
    const [joinAndStart, ask, readHistory, ...later] = rest;

    await createAndFundKeys(parties, createKeys);
    for (const name of FOUNDERS)
      parties.send(name, `${name}/card.json`, "operator", `cards/${name}.json`);

    const payer = parties.machine("operator").at("funded.key");
    writeFileSync(payer, anvil.accounts[0].privateKey, { mode: 0o600 });
    await parties.play(createCluster);
    const deployed =
      mode === "etcd"
        ? await deployWithEtcd(parties, deployment)
        : (await parties.play(deployment[0]))[0];

    parties.words["FINGERPRINT"] = find(/^fingerprint: (\w+)/m, deployed);
    for (const name of FOUNDERS)
      parties.send("operator", "prod/cluster.json", name, "cluster.json");
    // They join in turn, so each finds another number of nodes running.
    const [joined] = await parties.play(joinAndStart, { names: ["anna"] });
    for (const name of FOUNDERS.slice(1))
      await parties.play({ ...joinAndStart, shown: [] }, { names: [name] });
    parties.words["CHARTER"] = find(/^first charter (\w+)/m, joined);
    for (const name of FOUNDERS)
      expect(parties.commandsOf(name)).toEqual(["trustee create", "trustee join", "node"]);
    const servers = mode === "etcd" ? ["submitter"] : [];
    expect(parties.commandsOf("operator")).toEqual([
      "cluster create",
      "cluster deploy",
      ...servers,
    ]);
    const typed = MACHINES.flatMap((name) => parties.machine(name).typed);
    expect(typed).toHaveLength(mode === "etcd" ? 19 : 14);

    for (const name of FOUNDERS) await parties.until(name, "status", "4 of 4 trustees are online");
    expectServersRunning(parties);
    await parties.play(ask);
    await parties.until("anna", "export", "first-question");
    const [history] = await parties.play(readHistory);
    expect(history).not.toContain("the ledger is off");

    const [createFrida, propose, approve, admit, joinFrida] = later;
    await createAndFundKeys(parties, createFrida);
    for (const name of ["anna", "operator"])
      parties.send("frida", "frida/card.json", name, "frida.json");
    const letFridaJoin = async (): Promise<void> => {
      const [admitted] = await parties.play(admit);
      parties.words["FINGERPRINT"] = find(/^fingerprint: (\w+)/m, admitted);
      parties.send("operator", "prod/cluster.json", "frida", "cluster.json");
      await parties.play(joinFrida);
    };
    if (mode === "BFT") await letFridaJoin();
    const [proposed] = await parties.play(propose);
    parties.words["HASH"] = find(/quorate approve (\w+)/, proposed);
    await parties.until("ben", "proposals", parties.words["HASH"]);
    await parties.play({ ...approve, shown: [] }, { names: ["ben"] });
    await parties.play(approve, { names: ["cleo"] });
    await parties.until("anna", "trustee list", "frida");
    if (mode === "etcd") {
      moveSecrets(parties, ".", "prod");
      await letFridaJoin();
    }
    expect(parties.commandsOf("frida")).toEqual(["trustee create", "trustee join", "node"]);

    // The threshold is 4 now, so without Dora this result needs Frida's vote.
    const voters = ["anna", "ben", "cleo", "frida"];
    for (const name of voters) await parties.until(name, "status", "5 of 5 trustees are online");
    const lines = ask.lines.map((line) => line.replace("first-question", "second-question"));
    await parties.play({ ...ask, lines, shown: [] }, { names: voters });
    await parties.until("frida", "export", "second-question");

    expectServersRunning(parties);
    expect([...parties.unplayed]).toEqual([]);
    expectNoSecretSent(parties);
  },
);
