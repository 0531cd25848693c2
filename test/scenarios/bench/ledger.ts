import { join } from "node:path";
import { startLocalServers } from "@quorate/localcluster";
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
        const entries = options.ledger ? await certifiedEntries(submitter.url, size) : [];
        size += entries.length;
        if (entries.length > 0) checkpointsMs.push(performance.now());
        for (const entry of entries)
          for (const txId of entry.txIds ?? entry.decisions?.map((one) => one.txId) ?? [])
            certifiedMs.set(`${entry.type} ${txId}`, performance.now());
      };
      const lookFor = async (ms: number): Promise<void> => {
        for (const untilMs = performance.now() + ms; performance.now() < untilMs; ) await look();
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
      const { report, cpuMs: auditMs } = await auditAt(submitter.url);
      stage.figures["audit, ids a second of CPU"] = Math.round((1_000 * report.ids) / auditMs);
    });
  },
};

/** The speed of the machine that figures are scaled to. @see docs/BENCHMARKS.md */
const YARDSTICK_MICROS = 230;

/** Five nodes and a submitter on servers of their own. */
async function startSide(context: ScenarioContext, ledger: boolean) {
  const directory = join(context.directory, `servers-${ledger}`);
  const servers = await startLocalServers({ directory, etcdMembers: 1, signal: context.signal });
  context.atEnd(() => servers.stop());
  const protocol = { deadlineMs: 600_000 };
  const stage = await Stage.set(context, {
    servers,
    threshold: 4,
    stepsDirectory: null,
    protocol,
    ledger,
    ...HOURLY,
  });
  const { nodes, submitter, places } = stage.cluster;
  const parts = [nodes, [submitter], [servers.postgres], servers.etcd.members, [servers.anvil]];
  const cpuMs = (): number[] => parts.map((all) => sum(all.map(familyCpuMsOf)));
  const surge = new Surge(stage.honest, context.signal);
  const wait = { timeoutMs: 120_000 };
  // By the checkpoint alone, for reading the entries would count as the ledger's CPU.
  const isCertified = async (): Promise<boolean> => {
    await stage.rest(500);
    return !ledger || (await certifiedSize(submitter.url)) === (await settledSize(places));
  };
  await stage.comes(isCertified, "the ledger", wait);
  const turn = async (ms: number) => {
    const [beganMs, offered, before] = [performance.now(), surge.offered, cpuMs()];
    const endYardstick = sampleYardstick();
    await surge.saturate(ms);
    await stage.comes(() => stage.countBetween("confirmed", 0) >= surge.offered, "the chain", wait);
    const [ids, tookMs, micros] = [
      surge.offered - offered,
      performance.now() - beganMs,
      endYardstick(),
    ];
    await stage.rest(2_000);
    await stage.comes(isCertified, "the ledger", wait);
    const used = cpuMs().map((after, i) => (after - (before[i] ?? NaN)) / ids);
    const [rate, slowness] = [(1_000 * ids) / tookMs, micros / YARDSTICK_MICROS];
    const each = used.map((one) => one.toFixed(2)).join(" + ");
    context.say(
      `${ledger ? "with" : "without"}: ${rate.toFixed(0)} ids/s, ${each} ms an id, ${micros} µs`,
    );
    return { rate: rate * slowness, cpuMs: sum(used) / slowness };
  };
  return { stage, surge, turn, turns: [] as Awaited<ReturnType<typeof turn>>[] };
}

const cost: Scenario = {
  name: "ledger-cost",
  summary:
    "two saturated clusters in turns, one with a ledger: ids a second to the chain, the CPU of nodes, submitter, PostgreSQL, etcd and Anvil, and an audit's speed",
  short: false,
  settings: { turns: 4, seconds: 20 },
  minutesMax: 30,
  play: async (context) => {
    const { turns = 0, seconds = 0 } = context.settings;
    const [without, own] = [await startSide(context, false), await startSide(context, true)];
    // The first turn warms up.
    for (let turn = 0; turn <= turns; turn++)
      for (const side of turn % 2 === 0 ? [without, own] : [own, without]) {
        const figures = await side.turn(1_000 * seconds);
        if (turn > 0) side.turns.push(figures);
      }
    const endYardstick = sampleYardstick();
    const { report, cpuMs } = await auditAt(own.stage.cluster.submitter.url);
    own.stage.expect(report.verdict === "PASS", `the audit: ${report.problem}`);
    const both = (name: "rate" | "cpuMs", digits: number) => {
      const [plain = [], kept = []] = [without, own].map((side) =>
        side.turns.map((one) => one[name]),
      );
      const show = (all: number[]) => all.map((one) => one.toFixed(digits));
      return {
        without: show(plain),
        with: show(kept),
        "change, %": (100 * (sum(kept) / sum(plain) - 1)).toFixed(1),
      };
    };
    return {
      problems: [without, own].flatMap(({ stage, surge }) => [...stage.problems, ...surge.faults]),
      notRun: [],
      detail: {
        "ids a second, scaled": both("rate", 0),
        "CPU an id, scaled, ms": both("cpuMs", 2),
        "audit, ids a second of CPU": Math.round((1_000 * own.surge.offered) / cpuMs),
        "verification during the audit, µs": endYardstick(),
      },
    };
  },
};

export const scenarios: readonly Scenario[] = [latency, cost];
