import { join } from "node:path";
import { startLocalServers } from "@quorate/dev/cluster";
import { Stage } from "../lib/attack/stage.ts";
import { cpuMsOf, familyCpuMsOf, sum } from "../lib/bench/usage.ts";
import { auditAt, certifiedEntries, certifiedSize, settledSize } from "../lib/check/ledger.ts";
import { quantile } from "../lib/load/quantile.ts";
import { Surge } from "../lib/load/surge.ts";
import { sampleYardstick } from "../lib/machine.ts";
import { onStage } from "../lib/on-stage.ts";
import type { Scenario, ScenarioContext } from "../lib/scenario.ts";

const POLL_MS = 250;
/** Anchors as by default. The harness has them more often, for short scenarios. */
const HOURLY = { submitterSettings: { ledger: { anchorMs: 3_600_000 } } };

const latency: Scenario = {
  name: "ledger",
  summary:
    "five nodes at a fixed rate: the time from a vote to its certified decision, CPU, and an audit's speed; --set ledger=0 is the baseline",
  short: false,
  settings: { rate: 50, seconds: 30, warmSeconds: 60, ledger: 1 },
  play: async (context) => {
    const { rate = 0, seconds = 0, warmSeconds = 0, ledger } = context.settings;
    await context.servers({ etcdMembers: 1 });
    const options = { threshold: 4, stepsDirectory: null, ledger: ledger === 1, ...HOURLY };
    return await onStage(context, options, async (stage) => {
      const { nodes, submitter } = stage.cluster;
      const certifiedMs = new Map<string, number>();
      let size = 0;
      const checkpointsMs: number[] = [];
      const look = async (): Promise<void> => {
        await stage.rest(POLL_MS);
        const entries = options.ledger ? await certifiedEntries(submitter, size) : [];
        size += entries.length;
        if (entries.length > 0) checkpointsMs.push(performance.now());
        for (const entry of entries)
          for (const txId of entry.txIds ?? entry.decisions?.map((one) => one.txId) ?? [])
            certifiedMs.set(`${entry.type} ${txId}`, performance.now());
      };
      const lookFor = async (ms: number): Promise<void> => {
        for (const untilMs = performance.now() + ms; performance.now() < untilMs;) await look();
      };
      const load = stage.putLoad({ rate, prefix: "load", lingerMs: 100 });
      load.start();
      await lookFor(1_000 * warmSeconds);
      const cpuMs = (): number => sum([...nodes, submitter].map(cpuMsOf));
      const submitterBefore = cpuMsOf(submitter);
      const [sinceMs, cpuBefore, endYardstick] = [performance.now(), cpuMs(), sampleYardstick()];
      await lookFor(1_000 * seconds);
      const measured = load.offered.filter(({ intendedMs }) => intendedMs >= sinceMs);
      stage.figures["CPU an id, nodes and submitter, ms"] = (cpuMs() - cpuBefore) / measured.length;
      stage.figures["CPU an id, submitter, ms"] =
        (cpuMsOf(submitter) - submitterBefore) / measured.length;
      stage.figures["verification under load, µs"] = endYardstick();
      load.endOffers();
      if (!options.ledger) return;
      await lookFor(6_000);
      const tell = (name: string, ms: readonly number[]): void => {
        stage.figures[`${name}, p50 and p99, ms`] = [0.5, 0.99].map((q) =>
          Math.round(quantile(ms, q)),
        );
      };
      // Of an id's votes, the last one counts.
      for (const type of ["votes", "decisions"])
        tell(
          `vote to certified ${type}`,
          measured.map(
            ({ txId, intendedMs }) => (certifiedMs.get(`${type} ${txId}`) ?? Infinity) - intendedMs,
          ),
        );
      tell(
        "between checkpoints",
        checkpointsMs.slice(1).map((ms, i) => ms - (checkpointsMs[i] ?? 0)),
      );
      // The first audit of so short a ledger mostly waits for V8's compilers. Nothing else is kept between them.
      const speeds: number[] = [];
      while (speeds.length < 4) {
        const { report, cpuMs: auditMs } = await auditAt(submitter);
        stage.expect(report.verdict === "PASS", `the audit: ${report.problem}`);
        speeds.push(Math.round((1_000 * report.ids) / auditMs));
      }
      stage.figures["four audits, ids a second of CPU"] = speeds;
    });
  },
};

/** Until then V8 still compiles, and heaps grow. */
const WARM_TURNS = 4;
const WAIT = { timeoutMs: 120_000 };

/** Five nodes and a submitter on servers of their own. */
async function startSide(context: ScenarioContext, ledger: boolean) {
  const directory = join(context.directory, `servers-${ledger}`);
  const servers = await startLocalServers({ directory, etcdMembers: 1, signal: context.signal });
  context.atEnd(() => servers.stop());
  const protocol = { deadlineMs: 600_000 };
  // Two clusters on one disk may stall etcd for longer than the usual lease, and nobody restarts a submitter here.
  const submitterSettings = { ...HOURLY.submitterSettings, leaseTtlSeconds: 60 };
  const options = { servers, threshold: 4, stepsDirectory: null, protocol, ledger };
  const stage = await Stage.set(context, { ...options, submitterSettings });
  const { nodes, submitter } = stage.cluster;
  const parts = [nodes, [submitter], [servers.postgres], servers.etcd.members, [servers.anvil]];
  const surge = new Surge(stage.honest, context.signal);
  const turns: { rate: number; cpuMs: number }[] = [];
  let [counted, before, rate] = [0, parts.map(() => 0), 0];
  const saturate = async (ms: number): Promise<void> => {
    const beganMs = performance.now();
    await surge.saturate(ms);
    await stage.comes(() => stage.countBetween("confirmed", 0) >= surge.offered, "the chain", WAIT);
    rate = (1_000 * (surge.offered - counted)) / (performance.now() - beganMs);
  };
  /** Counts all CPU since the last turn has ended, so work that a process puts off is not lost. */
  const endTurn = (): void => {
    const after = parts.map((all) => sum(all.map(familyCpuMsOf)));
    const used = after.map((ms, i) => (ms - (before[i] ?? NaN)) / (surge.offered - counted));
    const each = used.map((one) => one.toFixed(2)).join(" + ");
    context.say(
      `${ledger ? "with" : "without"}: ${rate.toFixed(0)} ids/s, ${each} ms an id, ${surge.pending} times PENDING so far`,
    );
    turns.push({ rate, cpuMs: sum(used) });
    [counted, before] = [surge.offered, after];
  };
  return { stage, surge, saturate, endTurn, turns };
}

const cost: Scenario = {
  name: "ledger-cost",
  summary:
    "two saturated clusters side by side, one with a ledger: ids a second to the chain, the CPU of nodes, submitter, PostgreSQL, etcd and Anvil, and an audit's speed; --set apart=1 lets them take turns",
  short: false,
  settings: { turns: 6, seconds: 25, apart: 0 },
  minutesMax: 30,
  play: async (context) => {
    const { turns = 0, seconds = 0, apart } = context.settings;
    const sides = [await startSide(context, false), await startSide(context, true)] as const;
    const { stage, surge } = sides[1];
    const { submitter, places } = stage.cluster;
    // By the checkpoint alone, for reading the entries would count as the ledger's CPU.
    const isCertified = async (): Promise<boolean> => {
      await stage.rest(1_000);
      return (await certifiedSize(submitter)) === (await settledSize(places));
    };
    // At the same time both see the same noise, but the busier one gets more CPU. Apart, each has all cores.
    const isWell = (): boolean => sides.every((side) => side.stage.problems.length === 0);
    for (let turn = -WARM_TURNS; turn < turns && isWell(); turn++) {
      if (apart && turn >= -1) for (const side of sides) await side.saturate(1_000 * seconds);
      else await Promise.all(sides.map((side) => side.saturate(1_000 * seconds)));
      if (turn === -1 || turn === turns - 1) await stage.comes(isCertified, "the ledger", WAIT);
      for (const side of sides) side.endTurn();
    }
    const endYardstick = sampleYardstick();
    const { report, cpuMs } = await auditAt(submitter);
    stage.expect(report.verdict === "PASS", `the audit: ${report.problem}`);
    const both = (name: "rate" | "cpuMs", digits: number) => {
      const [plain = [], kept = []] = sides.map((side) =>
        side.turns.slice(WARM_TURNS).map((one) => one[name]),
      );
      const mean = (all: number[]): number => sum(all) / all.length;
      const changes = kept.map((one, i) => (100 * (one - (plain[i] ?? NaN))) / mean(plain));
      const variance = sum(changes.map((one) => (one - mean(changes)) ** 2)) / (kept.length - 1);
      return {
        without: mean(plain).toFixed(digits),
        with: mean(kept).toFixed(digits),
        "change, %": mean(changes).toFixed(1),
        "its standard error": Math.sqrt(variance / kept.length).toFixed(1),
      };
    };
    return {
      problems: sides.flatMap((side) => [...side.stage.problems, ...side.surge.faults]),
      notRun: [],
      detail: {
        "ids a second": both("rate", 0),
        "CPU an id, ms": both("cpuMs", 2),
        // Ten busy nodes on a slow machine may take that long. The drill of overload allows none.
        "answers of PENDING, without and with": sides.map((side) => side.surge.pending),
        "audit, ids a second of CPU": Math.round((1_000 * surge.offered) / cpuMs),
        "verification during the audit, µs": endYardstick(),
      },
    };
  },
};

export const scenarios: readonly Scenario[] = [latency, cost];
