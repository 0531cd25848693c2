import { resolve } from "node:path";
import { DEFAULT_RULES, rulesProblems, thresholdProblems } from "@quorate/core";
import { InvalidArgumentError } from "commander";
import { command, flag, flagOr, type Input, toggle } from "../../shell/command.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { startDetached } from "./detach.ts";
import {
  type ClusterShape,
  findResumable,
  requireSamePlace,
  requireSameRules,
  shapeOf,
  unsavedSeconds,
} from "./last-run.ts";
import { openOwnChain, PAID } from "./own-chain.ts";
import { ensureServersOf } from "./playground.ts";
import { ANY_PORTS, choosePorts } from "./ports.ts";
import { requireOwnDirectory, runsIn } from "./runs.ts";
import { runningState } from "./state.ts";
import { type DevSummary, dirFlag, renderSummary } from "./summary.ts";
import { supervise } from "./supervise.ts";
import { CliError, usageError, usageErrors } from "../../shell/failure.ts";
import {
  anyNumber,
  DEV_DIRECTORY_DEFAULT,
  httpUrl,
  ORDER,
  RULES,
  rulesFrom,
} from "../../shell/options.ts";
import { HEADERS_VARIABLE, headersFlag } from "../../shell/rpc-headers/flag.ts";
import { exitCodeAfter, interruptible } from "../../shell/signals.ts";
import { finalityFrom } from "../../shell/chains.ts";
import { basePortFrom } from "../../cluster/create/create-cluster.ts";
import { VALUE_BITS } from "../../cluster/create/value-bits.ts";

export const ETCD = flagOr(1, "--etcd <members>", "etcd members, 1 or 3", (text): 1 | 3 => {
  if (text === "1" || text === "3") return text === "1" ? 1 : 3;
  throw new InvalidArgumentError("It must be 1 or 3.");
});

/** The flags that the user typed, without the defaults of the others. */
const TYPED: Input<Partial<ClusterShape>> = {
  declare: (self) => () =>
    Object.fromEntries(
      Object.entries(self.opts()).filter(([name]) => self.getOptionValueSource(name) === "cli"),
    ),
};

export const up = command({
  about:
    "start Anvil, the trustees' nodes and the servers that their ordering mode needs; Ctrl-C stops all",
  inputs: {
    trustees: flagOr(5, "--trustees <n>", "number of trustees", anyNumber),
    threshold: flagOr(
      4,
      "--threshold <t>",
      "how many trustees must vote for the same value to decide it",
      anyNumber,
    ),
    etcd: ETCD,
    order: ORDER,
    valueBits: VALUE_BITS,
    ...RULES,
    rpc: flag("--rpc <url>", "use this chain, such as a Hardhat node, and start no Anvil", httpUrl),
    finality: flag(
      "--finality <depth>",
      "with --rpc: finalized, safe or a number of confirmations (default: chosen for the chain)",
      finalityFrom,
    ),
    payWith: flag(
      "--pay-with <file>",
      `with --rpc, on a chain that can't mint test ether: this key pays for the contract, and sends ${PAID.text} to each account`,
    ),
    basePort: flag(
      "--base-port <port>",
      "the submitter's API port; node i uses base+i, and base+100+i for its API; 0 picks free ports (default: 7600 if free)",
      (text) => (text === "0" ? ANY_PORTS : basePortFrom(text)),
    ),
    keep: toggle("--keep", "resume the last cluster with its chain, and start no new one"),
    detach: toggle("--detach", "return once all is ready; `quorate dev down` stops it"),
    dir: flagOr(DEV_DIRECTORY_DEFAULT, "--dir <dir>", "where data, keys and logs go"),
    typed: TYPED,
  },
  json: "print one JSON document once all is ready",
  examples: [
    "quorate dev up",
    "quorate dev up --keep",
    "quorate dev up --order trustees",
    "quorate dev up --value-bits 64",
    "quorate dev up --rpc http://127.0.0.1:8545 --base-port 8600",
    "quorate dev up --deadline-ms 1h",
    "quorate dev up --trustees 7 --threshold 5 --etcd 3 --detach",
  ],
  notes: "Servers that this machine lacks are fetched first. That needs no root.",
  run: async (given, out) => {
    const { keep, detach, typed, rpc, finality, payWith, basePort } = given;
    if (rpc === undefined && (finality ?? payWith) !== undefined)
      throw usageError("--finality and --pay-with need --rpc");
    // Make the path absolute. The cluster's processes inherit the variable, and would resolve a
    // relative path in their own directories.
    const headersFile = headersFlag().path ?? process.env[HEADERS_VARIABLE];
    if (headersFile !== undefined) process.env[HEADERS_VARIABLE] = resolve(headersFile);
    const dir = resolve(given.dir);
    const running = await runningState(dir);
    if (running !== null)
      throw new CliError(
        `a cluster runs in ${dir} already (${running.phase}, supervisor ${running.supervisor.pid}); stop it with: ${COMMAND} dev down ${dirFlag(dir)}`.trimEnd(),
      );
    await requireOwnDirectory(dir);
    const last = keep ? await findResumable(dir) : null;
    if (last !== null) requireSamePlace(last, given);
    const { trustees, threshold, etcd, order, valueBits } = given;
    const shape =
      last === null ? { trustees, threshold, etcd, order, valueBits } : shapeOf(last, typed);
    const rules = rulesFrom(given);
    const problems = [
      ...thresholdProblems(shape.trustees, shape.threshold),
      ...rulesProblems({ ...DEFAULT_RULES, ...rules }),
    ];
    if (problems.length > 0) throw usageErrors(problems);
    if (last !== null) requireSameRules(last, rules);
    // Do these steps before the state file is replaced, so that the last cluster can be resumed
    // after a failure, and before detaching, so that the user sees their progress.
    const ports = await choosePorts(last === null ? basePort : ANY_PORTS, shape.trustees);
    const chain =
      last === null && rpc !== undefined
        ? await openOwnChain({ rpc, finality, payWith }, shape.valueBits, out)
        : undefined;
    const withAnvil = last === null ? chain === undefined : !last.chain.isOwn;
    await interruptible(
      (name) => new CliError(`interrupted by ${name}`, { exitCode: exitCodeAfter(name) }),
      (signal) => ensureServersOf(shape.order, out, signal, { withAnvil }),
    );
    out.note(last === null ? await anewNotice(dir, keep === true) : await resumeNotice(last));

    const options = { dir, shape, rules, last, place: { ...ports, chain } };
    const tell = (summary: DevSummary) => {
      out.answer(summary, renderSummary(summary, out.dataStyle));
      if (out.json) for (const warning of summary.warnings) out.warn(warning);
    };
    if (detach)
      return tell(await startDetached(options, { rpc, finality, payWith, basePort }, out));
    await supervise(options, out, (summary) => {
      tell(summary);
      // With `--detach`, the parent process is waiting for the summary.
      if (process.connected) process.send?.(summary);
      else out.note(out.style.dim("\nrunning; use a second terminal. Ctrl-C stops everything"));
    });
  },
});

async function anewNotice(dir: string, keep: boolean): Promise<string> {
  if (keep) return `starting a new cluster: ${dir} has no cluster to resume`;
  const earlier = (await runsIn(dir)).length;
  if (earlier === 0)
    return "starting a new cluster, with new keys and a new contract; next time, --keep resumes this cluster";
  return `starting a new cluster, because --keep is not given. The files of earlier clusters (${earlier}) stay in ${dir} until: ${COMMAND} dev clean ${dirFlag(dir)}`.trimEnd();
}

async function resumeNotice(last: DevSummary): Promise<string> {
  const notice = `resuming the cluster in ${last.directory}`;
  const seconds = await unsavedSeconds(last);
  if (seconds === 0) return notice;
  return `${notice}\nwarning: Anvil was killed, and the blocks of its last ${seconds} s are lost. If they held results, later ones may never confirm: in that case start a new cluster, without --keep`;
}
