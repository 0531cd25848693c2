import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { formatValue, parseClusterId, unwrap } from "@quorate/core";
import type { LocalServers, StartClusterParameters } from "@quorate/dev/cluster";
import { COMMAND } from "../../shell/command-name.ts";
import { CliError, EXIT, exitCodeIf, usageError } from "../../shell/failure.ts";
import { shellWord } from "../../shell/shell-word.ts";
import { exitCodeAfter, interruptible } from "../../shell/signals.ts";
import { table } from "../../shell/table.ts";
import { outputOf, type Style, type Terminal } from "../../shell/terminal.ts";
import { ensureServersOf, withPlayground } from "../dev/playground.ts";
import { playBridge } from "./bridge.ts";
import { componentVersions } from "./component-versions.ts";
import { canonical } from "./judge.ts";
import { playPayout } from "./payout.ts";
import type { ScenarioResult } from "./play.ts";
import { playAll } from "./play-all.ts";
import { type ClusterNeeds, SCENARIOS, type Scenario, THRESHOLD, TRUSTEES } from "./scenarios.ts";
import { describeTheft, playTheft } from "./theft/theft.ts";

export interface DemoOptions {
  readonly etcd: 1 | 3;
  readonly order?: LocalServers["order"];
  readonly only?: string | undefined;
  readonly bridge?: true | undefined;
  readonly theft?: true | undefined;
  readonly payout?: true | undefined;
  readonly keep?: true | undefined;
  readonly json?: boolean;
  /**
   * Not a command-line option. The trace check sets it to run the nodes and the submitter
   * through an entry point that records their steps.
   */
  readonly programOf?: StartClusterParameters["programOf"];
}

/** A submitter exits if a busy machine costs it its lease, and the demo has no second one. */
const LONG_LEASE = { leaseTtlSeconds: 120 };

/** The scenarios that `--only` names, in the order of `SCENARIOS`. Without the flag, all. */
export function chooseScenarios(only: string | undefined): readonly Scenario[] {
  if (only === undefined) return SCENARIOS;
  const names = only.split(",").map((name) => name.trim());
  const known = SCENARIOS.map((scenario) => scenario.name);
  const unknown = names.filter((name) => !known.includes(name));
  if (unknown.length > 0)
    throw usageError(
      `no scenario is called ${unknown.map((name) => JSON.stringify(name)).join(", ")}; there are ${known.join(", ")}`,
    );
  return SCENARIOS.filter((scenario) => names.includes(scenario.name));
}

/** Starts the servers, runs the scenarios, and tears everything down. */
export async function runDemo(options: DemoOptions, terminal: Terminal): Promise<number> {
  if (options.bridge && options.only !== undefined)
    throw usageError("--bridge runs its own scenario: leave out --only");
  if (options.theft && (options.bridge || options.only !== undefined))
    throw usageError("--theft runs its own scenario: leave out --bridge and --only");
  if (options.payout && (options.theft || options.bridge || options.only !== undefined))
    throw usageError("--payout runs its own scenario: leave out --theft, --bridge and --only");
  const scenarios = chooseScenarios(options.only);
  const out = outputOf(terminal, options.json === true);
  const { say, style } = out.json
    ? { say: out.note, style: out.style }
    : { say: out.data, style: out.dataStyle };
  const interrupted = (name: NodeJS.Signals) =>
    new CliError(`interrupted by ${name}; everything is stopped`, {
      exitCode: exitCodeAfter(name),
    });
  return await interruptible(interrupted, async (signal) => {
    const directory = await mkdtemp(join(tmpdir(), "quorate-demo-"));
    const litter = [directory];
    const startedMs = performance.now();
    try {
      const hasEtcd = options.order !== "trustees";
      const found = await ensureServersOf(options.order ?? "etcd", out, signal);
      const components = componentVersions(found);
      const versions = Object.entries(components)
        .filter(([name]) => hasEtcd || !/^(etcd|p[og])/.test(name))
        .map((pair) => pair.join(" "));
      say(style.bold(`Quorate demo: ${THRESHOLD} of ${TRUSTEES} trustees, each a process`));
      say(style.dim(versions.join(", ")));
      say(style.dim(`waiting for ${hasEtcd ? "etcd, PostgreSQL and " : ""}Anvil`));
      const place = { directory, etcdMembers: hasEtcd ? options.etcd : 0, signal } as const;
      return await withPlayground(place, out, async (servers, start) => {
        // When the demo runs as root, PostgreSQL's files are in a separate directory, which must be
        // removed too.
        if (hasEtcd) litter.push(dirname(servers.postgres.databaseDir));
        const stores = hasEtcd
          ? `etcd ${servers.etcd.endpoints.join(",")}  postgres ${servers.postgres.port}  `
          : "";
        say(style.dim(`${stores}anvil ${servers.anvil.rpcUrl}`));
        const build = ({ name, rules, absent }: ClusterNeeds) =>
          start({
            directory: join(directory, name),
            clusterId: unwrap(parseClusterId(`demo-${name}`)),
            trustees: TRUSTEES,
            threshold: THRESHOLD,
            rules,
            absent,
            valueBits: 256,
            ledger: options.keep && { anchorMs: 3_600_000 },
            programOf: options.programOf,
            placeOf: (app) => (app === "submitter" ? { settings: [LONG_LEASE] } : {}),
            onDeath: (app, end) =>
              say(`  ${name}: ${app.name} exited unexpectedly (${end.code ?? end.signal})`),
          });
        const theatre = { servers, signal, say, style, awaitsLedger: options.keep || !hasEtcd };
        if (options.theft) {
          const theft = await playTheft(build, theatre);
          out.answer({ components, theft, ok: true }, `\n${style.good(describeTheft(theft))}`);
          say("How to choose the limits, and to recover: docs/bridge/theft.md");
          return EXIT.ok;
        }
        if (options.payout) {
          const payout = await playPayout(build, theatre);
          const verdict = "One wrong row cost one command, and Alice was paid once.";
          out.answer({ components, payout, ok: true }, `\n${style.good(verdict)}`);
          say("To do it yourself: docs/build/pay-a-list.md");
          return EXIT.ok;
        }
        const results = options.bridge
          ? [await playBridge(build, theatre)]
          : await playAll(scenarios, build, theatre);
        const good = results.filter((result) => result.ok).length;
        const ok = good === results.length;
        out.answer({ components, scenarios: results, ok }, `\n${renderResults(results, style)}`);
        const seconds = ((performance.now() - startedMs) / 1_000).toFixed(0);
        const verdict = `${good} of ${results.length} scenarios ended as expected, in ${seconds} s`;
        say(ok ? style.good(verdict) : style.bad(verdict));
        const ledger = join(directory, results[0]?.name ?? "", "trustee-1", "ledger");
        const audit = `${COMMAND} audit ${shellWord(ledger)} --charter ${shellWord(join(ledger, "../../charter.json"))}`;
        if (options.keep && hasEtcd)
          say(`\nEach cluster's folder has a ledger, such as:\n  ${audit}`);
        say(
          `\nTry next, a cluster of your own with a web page:\n  ${COMMAND} dev up --detach${hasEtcd ? "" : " --order trustees"}`,
        );
        return exitCodeIf(ok);
      });
    } catch (error) {
      throw signal.aborted ? signal.reason : error;
    } finally {
      if (options.keep) out.note(`kept: ${directory}`);
      else for (const path of litter) await rm(path, { recursive: true, force: true });
    }
  });
}

/** Abbreviates 256-bit values, whose up to 78 decimal digits would not fit the table. */
function shortenHashes(text: string): string {
  return text.replaceAll(/\d{40,}/g, (value) => `${formatValue(value).slice(0, 10)}…`);
}

/** The summary table that is printed at the end of the demo. */
function renderResults(results: readonly ScenarioResult[], style: Style): string {
  return table(
    ["", "SCENARIO", "STATUS", "ON CHAIN", "BANNED", "VIOLATIONS", "VOTES", "ROWS", "LATENCY"],
    results.map((result) => [
      result.ok ? style.good("✔") : style.bad("✘"),
      result.name,
      result.status ?? "-",
      shortenHashes(result.onChainValue ?? "nothing"),
      result.banned.join(", ") || "none",
      result.violations.join(", ") || "none",
      shortenHashes(canonical(result.votes)),
      result.postgres === null
        ? "-"
        : `${result.postgres.voteHistory}+${result.postgres.byzantineViolations}`,
      result.latencyMs === null ? "-" : `${(result.latencyMs / 1_000).toFixed(1)} s`,
    ]),
    style.dim,
  );
}
