import { execFile } from "node:child_process";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual, promisify } from "node:util";
import {
  type AlertName,
  createNodeClient,
  LOG_REMEDIES,
  type Problem,
  REMEDIES,
} from "@quorate/api";
import { DIAGNOSED_REMEDIES } from "@quorate/api/internal";
import { parseNodeId, parseTxId, parseValue, removeTrustee, unwrap } from "@quorate/core";
import { appCommand, type LocalApp, startMisbehavingPeer } from "@quorate/dev/cluster";
import { Client } from "pg";
import { chromium } from "playwright-core";
import { CHROMIUM } from "../../kit/chromium.ts";
import { approveCharter } from "../lib/attack/approve-charter.ts";
import { forADay } from "../lib/attack/stage.ts";
import { checkLedger } from "../lib/check/ledger.ts";
import { type Cluster, ORDER } from "../lib/cluster/cluster.ts";
import { jsonRpc } from "../lib/json-rpc.ts";
import { NotRunError, type Scenario, type ScenarioContext } from "../lib/scenario.ts";
import { within } from "../lib/within.ts";

/** Ends the wait for an incident that is never named, or never forgotten. `afterMs` reports the time. */
const WITHIN_MS = 120_000;
const run = promisify(execFile);

interface Incident {
  readonly name: string;
  readonly alert: AlertName;
  readonly cause: RegExp;
  readonly needs?: Scenario["needs"];
  /** Its remedy in the trustees' order, if that differs. */
  readonly logRemedy?: string;
  /** Its remedy in etcd mode, if that is not the alert's. */
  readonly etcdRemedy?: string;
  /** What the page and `bans` must not claim to know meanwhile. */
  readonly unknown?: RegExp;
  /** So long it can't be told from normal life, in ms. */
  readonly patienceMs?: number;
  /** @returns ends it */
  begin(cluster: Cluster, disk: string): Promise<() => Promise<unknown>>;
}

const fifth = ({ nodes }: Cluster): LocalApp => nodes[4]!;

const INCIDENTS: readonly Incident[] = [
  {
    name: "node-killed",
    alert: "ProcessUnhealthy",
    cause: /^trustee-5 is offline$/,
    begin: async (cluster) => {
      await fifth(cluster).kill();
      return () => fifth(cluster).start();
    },
  },
  {
    name: "etcd-frozen",
    needs: "etcd",
    alert: "EtcdClusterUnhealthy",
    cause: /^trustee-1, etcd: no endpoint answers: /,
    etcdRemedy: DIAGNOSED_REMEDIES["etcd-unreachable"],
    unknown: /[Nn]o trustee is banned|Bans\s*0|to spare/,
    begin: async ({ servers }) => {
      const member = servers.etcd.members[0]!;
      await member.pause();
      return async () => member.resume();
    },
  },
  {
    name: "postgres-stopped",
    needs: "PostgreSQL",
    alert: "PostgreSQLDown",
    cause: /^the submitter says: postgres: /,
    begin: async ({ servers: { postgres } }) => {
      await postgres.stop();
      return () => postgres.restart();
    },
  },
  {
    name: "postgres-fenced",
    needs: "PostgreSQL",
    etcdRemedy: DIAGNOSED_REMEDIES["postgres-read-only"],
    alert: "PostgreSQLDown",
    cause: /^the submitter says: postgres: .*it is set read-only/,
    begin: async ({ servers: { postgres } }) => {
      const admin = new Client(postgres.url);
      await admin.connect();
      await admin.query("ALTER ROLE CURRENT_USER SET default_transaction_read_only = on");
      return () => admin.query("ALTER ROLE CURRENT_USER RESET ALL").finally(() => admin.end());
    },
  },
  {
    name: "submitter-gone",
    needs: "the submitter",
    alert: "ProcessUnhealthy",
    cause: /^the submitter does not answer /,
    begin: async ({ submitter }) => {
      await submitter.kill();
      return () => submitter.start();
    },
  },
  {
    name: "account-empty",
    logRemedy: LOG_REMEDIES.SubmitterLowBalance,
    alert: "SubmitterLowBalance",
    cause: /holds 0 wei.*: fund 0x[\da-f]{40}$/,
    begin: async ({ places: { rpcUrl }, set, submitterAddress }) => {
      const senderAddress = ORDER === "etcd" ? submitterAddress : set.trustees[0].evmAddress;
      const had = await jsonRpc(rpcUrl, "eth_getBalance", [senderAddress, "latest"]);
      await jsonRpc(rpcUrl, "anvil_setBalance", [senderAddress, "0x0"]);
      return () => jsonRpc(rpcUrl, "anvil_setBalance", [senderAddress, had]);
    },
  },
  {
    name: "chain-halted",
    logRemedy: DIAGNOSED_REMEDIES["delivery-fails"],
    etcdRemedy: DIAGNOSED_REMEDIES["sending-fails"],
    alert: "SubmissionsStuck",
    cause: /the chain is stalled/,
    patienceMs: 45_000,
    begin: async ({ nodes, places: { rpcUrl } }) => {
      await jsonRpc(rpcUrl, "evm_setIntervalMining", [0]);
      await Promise.all(nodes.map((node) => createNodeClient(node).vote("waits", "7")));
      return () => jsonRpc(rpcUrl, "evm_setIntervalMining", [1]);
    },
  },
  {
    name: "double-vote",
    alert: "TrusteeBanned",
    cause: /^trustee-5 is banned for double voting$/,
    begin: async (cluster) => {
      await fifth(cluster).stop();
      const nodeId = unwrap(parseNodeId("trustee-5"));
      const peer = await startMisbehavingPeer(cluster, nodeId);
      for (const value of ["1", "2"])
        await peer.publish(unwrap(parseTxId("twice")), unwrap(parseValue(value)));
      return async () => {
        await peer.stop();
        await approveCharter(cluster, unwrap(removeTrustee(cluster.set, nodeId, forADay())));
      };
    },
  },
  {
    name: "node-behind",
    alert: "TrusteeAbsent",
    cause: /^trustee-5 is absent: /,
    begin: async ({ nodes }) => {
      const vote = (txId: string, voters: readonly LocalApp[]) =>
        Promise.all(voters.map((node) => createNodeClient(node).vote(txId, "7")));
      await nodes[4]!.pause();
      await vote("missed", nodes.slice(0, 4));
      return async () => {
        await nodes[4]!.resume();
        await vote("met", nodes);
      };
    },
  },
  {
    name: "disk-full",
    alert: "DiskNearlyFull",
    cause: /^trustee-1, disk: only 0 MiB are free/,
    begin: async (_, disk) => {
      const filler = join(disk, "filler");
      await writeFile(filler, Buffer.alloc(16 * 2 ** 20)).catch(() => {});
      return () => rm(filler);
    },
  },
];

/** CI plays the second in the trustees' order. */
const SHORT = ["etcd-frozen", "account-empty"];

export const scenarios: readonly Scenario[] = INCIDENTS.map((incident) => ({
  name: `incident-${incident.name}`,
  summary: `the page and \`status\` report ${incident.alert} in the same words, and are calm after the end`,
  needs: incident.needs,
  short: SHORT.includes(incident.name),
  play: (context) => play(incident, context),
}));

async function play(incident: Incident, context: ScenarioContext) {
  await context.servers({ etcdMembers: 1 });
  const disk = await diskOf(incident, context);
  const settings = [{ journalFile: join(disk, "votes.journal") }];
  const cluster = await context.cluster({
    protocol: { deadlineMs: 10_000 },
    stepsDirectory: null,
    placeOf: (name) => (name === "trustee-1" ? { settings } : {}),
  });
  // The trustees' ledger begins with their first block.
  if (ORDER === "trustees") await createNodeClient(cluster.nodes[0]).vote("lone", "7");
  const { look, claims } = await openViews(cluster.nodes[0]!, context);
  const problems: string[] = [];
  const detail: Record<string, unknown> = {};
  const comes = async (
    what: string,
    holds: (said: readonly Said[]) => boolean,
    fromMs: number,
    moreMs = 0,
  ) => {
    let views = { page: [] as Said[], status: [] as Said[] };
    const isSo = async () => {
      // As a supervisor would: a submitter that has lost its lease ends. It can't be ready before the end.
      if (what !== "named") await Promise.all(cluster.deaths.splice(0).map((app) => app.start()));
      views = await look();
      return holds(views.status) && isDeepStrictEqual(views.page, views.status);
    };
    const came = await within(fromMs + moreMs + WITHIN_MS - performance.now(), isSo, {
      pollMs: 1_000,
    });
    detail[what] = { afterMs: Math.round(performance.now() - fromMs), ...views };
    if (!came) problems.push(`never ${what}: ${JSON.stringify(views)}`);
  };
  const ofMode = ORDER === "trustees" ? incident.logRemedy : incident.etcdRemedy;
  const expected = ofMode ?? REMEDIES[incident.alert];
  const isCalm = (said: readonly Said[]): boolean => said.length === 0;
  const isNamed = ({ alert, cause, remedy }: Said): boolean =>
    alert === incident.alert && incident.cause.test(cause) && remedy === expected;
  await comes("calm before", isCalm, performance.now());
  const end = await incident.begin(cluster, disk);
  let endedMs: number;
  try {
    await comes("named", (said) => said.some(isNamed), performance.now(), incident.patienceMs);
    const { unknown } = incident;
    const isHonest = async () => unknown?.test(await claims()) !== true;
    if (!(await within(WITHIN_MS, isHonest))) problems.push(`it is said: ${unknown}`);
    // It prints what `/ready` says.
    const checks = await doctorOf(cluster.nodes[0]!);
    const isTold = ({ name, advice, detail: text }: DoctorSaid): boolean =>
      name === incident.alert && advice === expected && text.includes(", since ");
    for (const wanted of ORDER === "trustees"
      ? ["log", "contract", "membership", "balance", "peers"]
      : [])
      if (
        !checks.some(({ name, detail: text }) => name === wanted && !text.startsWith("not checked"))
      )
        problems.push(`doctor does not check ${wanted}`);
    if (!checks.some(isTold)) problems.push(`not in doctor: ${JSON.stringify(checks)}`);
  } finally {
    endedMs = performance.now();
    await end();
  }
  const isOver = (said: readonly Said[]): boolean => said.length === 0;
  await comes("calm again", isOver, endedMs);
  problems.push(...(await checkLedger(cluster)));
  return { problems, detail };
}

type DoctorSaid = Readonly<Record<"name" | "detail" | "advice", string>>;

async function doctorOf({ configFile }: LocalApp): Promise<readonly DoctorSaid[]> {
  const command = [...appCommand("@quorate/cli"), "doctor", "--config", configFile, "--json"];
  // It ends with 1 when a check fails.
  const { stdout } = await run(process.execPath, command).catch((ended) => ended);
  return JSON.parse(stdout).checks;
}

type Said = Pick<Problem, "alert" | "cause" | "remedy">;

/** A node's page in a browser, and the command line's `status`. */
async function openViews(node: LocalApp, context: ScenarioContext) {
  if (CHROMIUM === null) throw new NotRunError("it needs Chromium on the PATH");
  const browser = await chromium.launch(CHROMIUM);
  context.atEnd(() => browser.close());
  const page = await browser.newPage();
  await page.goto(node.pageUrl);
  await page.getByRole("link", { name: "Consensus" }).click();
  await page.locator("[data-trustee]").first().waitFor();
  // The two are asked at different moments.
  const timeless = (text: string): string => text.replace(/\b\d+ s\b/g, "some seconds");
  const saidBy = (text: string, pattern: RegExp): Said[] =>
    Array.from(text.matchAll(pattern), ([, alert = "", cause = "", remedy = ""]) => ({
      alert,
      cause: timeless(cause),
      remedy,
    }));
  const access = ["--node", node.url, "--token-file", join(node.configFile, "../vote.token")];
  const command = [...appCommand("@quorate/cli"), "status", "--all", ...access];
  const env = { ...process.env, NO_COLOR: "1" };
  const look = async () => {
    const { stdout } = await run(process.execPath, command, { env });
    const parts = await page.locator("#attention li > :is(a, b, .remedy)").allTextContents();
    return {
      status: saidBy(stdout, /^(\w+): (.+?), since \S+\n {2}(.+)$/gm),
      page: saidBy(parts.join("\n"), /(.+)\n(.+)\n(.+)/g),
    };
  };
  const claims = async (): Promise<string> => {
    const words = [...appCommand("@quorate/cli"), "bans", ...access];
    const { stdout } = await run(process.execPath, words).catch((ended) => ended);
    return `${await page.locator("body").textContent()}\n${stdout}`;
  };
  return { look, claims };
}

/** A folder for a journal. Where it is to fill up, it is a small file system. */
async function diskOf({ name }: Incident, context: ScenarioContext): Promise<string> {
  const disk = join(context.directory, "disk");
  await mkdir(disk, { recursive: true });
  if (name !== "disk-full") return disk;
  await run("mount", ["-t", "tmpfs", "-o", "size=8m", "tmpfs", disk]).catch((cause: unknown) => {
    throw new NotRunError("it needs the right to mount a tmpfs", { cause });
  });
  context.atEnd(() => run("umount", ["--lazy", disk]));
  return disk;
}
