import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { hostOf, signingDigest } from "@quorate/core";
import { askRpc, isEtcdHealthy } from "@quorate/dev/servers";
import { askHealth, withDetails } from "../doctor/healthcheck.ts";
import { canDial } from "../doctor/network.ts";
import { runAttached } from "../shell/app.ts";
import { argument, command, flag, group, toggle } from "../shell/command.ts";
import { COMMAND } from "../shell/command-name.ts";
import { CliError, exitCodeIf, usageError } from "../shell/failure.ts";
import { ORDER } from "../shell/options.ts";
import { table } from "../shell/table.ts";
import type { Output } from "../shell/terminal.ts";
import { type Action, order } from "./dev/control.ts";
import { clean, DIR } from "./dev/dev-clean.ts";
import { ETCD, up } from "./dev/dev-up.ts";
import { endsWithin, isAlive, signalProcess } from "./dev/process-ref.ts";
import { type DevComponent, isNamed, readState, runningState } from "./dev/state.ts";
import { dirFlag } from "./dev/summary.ts";

/** Time for the supervisor to stop, in ms. Slightly more than its own `STOP_BUDGET_MS`. */
const STOP_TIMEOUT_MS = 35_000;
const KILL_TIMEOUT_MS = 5_000;
const PROBE_TIMEOUT_MS = 3_000;
const KIT = "test/scenarios/main.ts";

/**
 * Stops the local cluster. A process is signalled only if its start time matches the state file,
 * because its pid may have been reused.
 */
const down = command({
  about: "stop what `dev up` started; `dev up --keep` resumes it",
  inputs: { dir: DIR },
  examples: ["quorate dev down"],
  run: async ({ dir }, out) => {
    const directory = resolve(dir);
    const { supervisor, components = [] } = (await readState(directory)) ?? {};
    const stopped = supervisor !== undefined && (await signalProcess(supervisor, "SIGTERM"));
    if (stopped) out.note("stopping all parts…");
    if (stopped && !(await endsWithin(supervisor, STOP_TIMEOUT_MS))) {
      await signalProcess(supervisor, "SIGKILL");
      if (!(await endsWithin(supervisor, KILL_TIMEOUT_MS)))
        throw new CliError(`the supervisor (process ${supervisor.pid}) could not be stopped`);
    }
    const killed: string[] = [];
    for (const component of components) {
      // A component is still running here only if its supervisor was killed, or failed to stop it.
      if (!(await signalProcess(component.process, "SIGKILL"))) continue;
      killed.push(component.name);
      await endsWithin(component.process, KILL_TIMEOUT_MS);
    }
    const otherwise =
      killed.length > 0
        ? `killed the processes that a dead supervisor left behind: ${killed.join(", ")}`
        : `no cluster runs in ${directory}`;
    out.answer(
      { directory, stopped, killed },
      stopped ? `stopped the cluster in ${directory}` : otherwise,
    );
    if (stopped) out.note(`resume it with: ${COMMAND} dev up --keep ${dirFlag(dir)}`.trimEnd());
  },
});

const status = command({
  about: "show the health of each part; exit code 1 if one is unhealthy",
  inputs: { dir: DIR },
  examples: ["quorate dev status --json | jq .ok"],
  run: async ({ dir }, out) => exitCodeIf((await showParts(dir, out)).ok),
});

const PART = "trustee-1, trustee-2, …, submitter, etcd or one member (etcd-1), postgres, chain";

/**
 * Defines `dev stop` and `dev restart`. Both then show the health of all parts, because stopping
 * one can affect others: the submitter exits if etcd stays offline, and restarts with it.
 */
const partCommand = (action: Action, about: string, examples: readonly string[]) =>
  command({
    about,
    inputs: { name: argument("<part>", PART), dir: DIR },
    examples,
    run: async ({ name, dir }, out) => {
      const { controlUrl, components = [] } = (await runningState(resolve(dir))) ?? {};
      if (controlUrl === undefined) throw noCluster(resolve(dir));
      const names = components.map((part) => part.name).join(", ");
      if (!components.some((part) => isNamed(part, name)))
        throw usageError(`no part is called ${JSON.stringify(name)}; there are ${names}`);
      await order(controlUrl, action, name);
      const named = (await showParts(dir, out)).components.filter((part) => isNamed(part, name));
      if (action === "restart" && !out.json) out.note("The other parts reconnect within 30 s.");
      return exitCodeIf(action === "stop" || named.every(({ ok }) => ok));
    },
  });
const stop = partCommand("stop", "stop one part, to see what happens; its data stays", [
  "quorate dev stop trustee-2",
  "quorate dev stop postgres",
]);
const restart = partCommand("restart", "restart a part; exit code 1 if it is unhealthy", [
  "quorate dev restart trustee-2",
]);

const approve = command({
  about: "approve a proposal to the trustees with all keys of the local cluster",
  inputs: { hash: argument("<hash>", "the full hash of the proposal"), dir: DIR },
  examples: ["quorate dev approve 0x5d3c…"],
  run: async ({ hash, dir }, out) => {
    const summary = (await runningState(resolve(dir)))?.summary;
    if (!summary) throw noCluster(resolve(dir));
    const { withCluster } = await import("../cluster/access/cluster-access.ts");
    const approval = await import("../cluster/trustee/approval.ts");
    const home = join(summary.directory, "cluster");
    const config = join(home, summary.nodes[0]?.nodeId ?? "", "node.json");
    await withCluster(config, out, async (cluster) => {
      const { charter, signatures } = await approval.findProposal(hash, cluster);
      const digest = signingDigest(charter.fingerprint, cluster.chain.domain);
      const proposal = { charter, signatures: new Map(signatures) };
      const keyFiles = cluster.config.set.trustees.map(({ nodeId }) =>
        join(home, nodeId, "evm.key"),
      );
      for (const file of keyFiles.filter(existsSync)) {
        const signer = await approval.signerOf(file);
        proposal.signatures.set(signer.address, signer.sign(digest));
      }
      await approval.offerProposal(proposal, {}, out, cluster);
      approval.showProposal(charter, out, cluster);
      if (!(await approval.signProposal(proposal, {}, out, cluster)))
        throw new CliError(
          `charter ${hash} is not in force: ${home} has too few keys to approve it, or they can't pay for gas, or its trustees are not ready`,
        );
    });
  },
});

const attack = command({
  about: "run attacks against a temporary cluster, and check its response to each",
  inputs: {
    names: argument<readonly string[]>("[names...]", "attacks to run"),
    list: toggle("--list", "list the attacks"),
    all: toggle("--all", "run every attack: several minutes"),
    short: toggle("--short", "run a short selection: about a minute"),
    dir: flag("--dir <dir>", "keep keys, data and logs in a new folder there"),
  },
  json: "print one JSON document; progress goes to stderr",
  examples: ["quorate dev attack --list", "quorate dev attack split-equivocation --dir rehearsal"],
  run: async ({ names, list, all, short, dir }, out) => {
    if (names.length === 0 && !list && !all && !short)
      throw usageError("name an attack, or give --all, --short or --list");
    // The attack kit runs from source in the checkout, and is never built or installed.
    const kit = join(import.meta.dirname, "../../../..", KIT);
    if (!existsSync(kit))
      throw new CliError(
        `the attack kit (${KIT}) is missing: it is only in a checkout of the project, not in an installed package`,
      );
    const flags = [
      list && "--list",
      short && "--short",
      out.json && "--json",
      dir && `--dir=${dir}`,
    ];
    const words = ["--group", "attacks", ...flags.flatMap((word) => word || []), "--", ...names];
    return await runAttached(["--conditions=@quorate/source", kit, ...words]);
  },
});

const demo = command({
  inputs: {
    etcd: ETCD,
    order: ORDER,
    only: flag("--only <names>", "scenarios to run, separated by commas"),
    payout: toggle("--payout", "instead, agree on a list, find a wrong row, and pay a recipient"),
    bridge: toggle("--bridge", "instead, observe a deposit on one chain and pay it out on another"),
    theft: toggle("--theft", "instead, forge deposits with four of five keys, pause, and recover"),
    keep: toggle("--keep", "keep the directory with keys, configurations, data, logs and a ledger"),
  },
  json: "print one JSON document on stdout; the story goes to stderr",
  examples: [
    "quorate demo",
    "quorate demo --payout",
    "quorate demo --bridge",
    "quorate demo --theft",
    "quorate demo --order trustees",
    "quorate demo --only consensus,double-vote",
    "quorate demo --json 2>/dev/null | jq '.scenarios[] | [.name, .status]'",
  ],
  notes: `Scenarios (t = 4 of 5): question, consensus, minority-late, minority-first, double-vote,
bad-signature, silent, split. Exit code 0 only if each ended as expected.`,
  run: async (options, out) =>
    (await import("./demo/run-demo.ts")).runDemo({ ...options, json: out.json }, out),
});

export const COMMANDS = {
  dev: group({ up, down, clean, status, stop, restart, approve, attack }),
  demo,
};

const noCluster = (directory: string) =>
  new CliError(`no cluster runs in ${directory}; start one with: ${COMMAND} dev up`);

async function showParts(dir: string, out: Output) {
  const directory = resolve(dir);
  const state = await runningState(directory);
  if (state === null) throw noCluster(directory);
  const { phase, supervisor } = state;
  const components = await Promise.all(
    state.components.map(async (part) => {
      const { name, kind, url } = part;
      return { name, kind, url, pid: part.process.pid, ...(await healthOfPart(part, dir)) };
    }),
  );
  const ok = phase === "ready" && components.every((part) => part.ok);
  const { good, bad, dim } = out.dataStyle;
  const rows = components.map((part) => [
    part.name,
    part.ok ? good("ok") : bad("not ok"),
    String(part.pid),
    part.kind === "postgres" ? hostOf(part.url) : part.url,
    part.detail,
  ]);
  out.answer(
    { ok, phase, directory, supervisorPid: supervisor.pid, components },
    `${directory}: ${phase}\n${table(["PART", "", "PID", "URL", "DETAIL"], rows, dim)}`,
  );
  return { ok, components };
}

async function healthOfPart({ name, kind, url, process: ref, logFile }: DevComponent, dir: string) {
  const start = `${COMMAND} dev restart ${name} ${dirFlag(dir)}`.trimEnd();
  if (!(await isAlive(ref)))
    return { ok: false, detail: `is not running (log: ${logFile}); start it with: ${start}` };
  if (kind === "node" || kind === "submitter") {
    const { ok, detail } = await withDetails(await askHealth(url, "/ready"), url, async () => ({
      token: (await readFile(join(dirname(logFile), name, "read.token"), "utf8")).trim(),
    }));
    return { ok, detail };
  }
  const signal = AbortSignal.timeout(PROBE_TIMEOUT_MS);
  const { hostname: host, port } = new URL(url);
  const ok = await {
    etcd: () => isEtcdHealthy(url, signal),
    chain: async () => (await askRpc(url, "eth_blockNumber", [], signal))?.result !== undefined,
    postgres: () => canDial({ host, port: Number(port) }),
  }[kind]();
  return { ok, detail: ok ? "answers" : "does not answer, or is not healthy" };
}
