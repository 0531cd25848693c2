import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { cleanEnvironment } from "@quorate/dev/cluster";
import { type LoggedProcess, spawnLogged } from "@quorate/dev/servers";
import type { SeededRandom } from "@quorate/testkit";
import { type FaultMatrix, MODES, type Mode } from "./fault-matrix.ts";

interface CrewOptions {
  /** Arguments of Node that make it a submitter. */
  readonly program: readonly string[];
  readonly directory: string;
  readonly size: number;
  readonly leaseTtlMs: number;
  /** Added to each process's environment. */
  readonly env: Readonly<Record<string, string>>;
  /** Faults of every process, instead of dealt ones. */
  readonly aim: string | null;
  /** How often the lead was taken so far, as PostgreSQL counts it. */
  readonly leaderEpoch: () => Promise<bigint>;
}

interface Member {
  readonly startedMs: number;
  readonly leadMsMax: number;
  readonly running: LoggedProcess;
  readonly logFile: string;
  read: number;
  leadsSinceMs: number | null;
  standsStill: boolean;
  crashed: boolean;
}

const POLL_MS = 60;
/** A leader that meets none of its faults for so long is ended anyway, so that others come to lead. */
const LEAD_MS_MAX = 9_000;
const LATE_LEAD_MS_MAX = 25_000;
const SUCCESSOR_WAIT_MS = 12_000;
/** One that ends so soon without a fault has not started at all. */
const STARTING_MS = 5_000;
const FAILED_STARTS_MAX = 12;
const FAULT_LINE = /^fault point (?<point>\S+)=(?<mode>kill|stop|lose)@\d+$/;

/**
 * Several submitters alive at once. Each is armed with faults; whoever leads meets them. A killed one is replaced at once;
 * one that stands still is woken when its lease is long gone and a successor leads.
 */
export function submitterCrew(options: CrewOptions, matrix: FaultMatrix, random: SeededRandom) {
  const { program, directory, size, leaseTtlMs, env, aim, leaderEpoch } = options;
  const counts = {
    started: 0,
    killed: 0,
    stopped: 0,
    lost: 0,
    /** Of the stopped: a successor led when it was woken. */
    wokenBesideSuccessor: 0,
    /** Of the woken: it ended by itself. */
    zombiesEnded: 0,
    /** Killed by the harness at a moment of its own choice. */
    killedAnywhere: 0,
    /** Ended by itself without a fault of its own: deposed, or what it lost was fatal. */
    endedItself: 0,
    leads: 0,
  };
  const members = new Set<Member>();
  const background = new Set<Promise<void>>();
  const stopping = new AbortController();
  const { signal } = stopping;
  let armed = true;
  let failedStarts = 0;
  let loop: Promise<void> | null = null;

  /** Rejects when submitters do not start. @returns a promise that ends with `stop`. */
  function start(): Promise<void> {
    loop = run();
    return loop;
  }

  /** From now on nobody is armed: those that are get replaced. */
  async function disarm(): Promise<void> {
    armed = false;
    await Promise.allSettled(background);
    await Promise.all([...members].map((member) => member.running.kill()));
  }

  /** Ends whoever leads now. @returns whether somebody did. */
  async function killLeader(): Promise<boolean> {
    const leader = [...members].find((m) => m.leadsSinceMs !== null && !m.standsStill);
    if (leader === undefined) return false;
    counts.killedAnywhere++;
    leader.crashed = true;
    await leader.running.kill();
    return true;
  }

  /** The last lines of what is running, for somebody who looks for a reason. */
  async function tails(): Promise<string> {
    const all = [...members].map(async (m) => `${m.logFile}:\n${await m.running.logTail()}`);
    return (await Promise.all(all)).join("\n");
  }

  async function stop(): Promise<void> {
    stopping.abort(new Error("the crew goes"));
    await loop?.catch(() => {});
    await Promise.allSettled(background);
    await Promise.all([...members].map((member) => member.running.kill()));
  }

  async function run(): Promise<void> {
    while (!signal.aborted) {
      while (members.size < size) await launch();
      for (const member of members) await look(member);
      await sleep(POLL_MS, undefined, { signal }).catch(() => {});
    }
  }

  async function launch(): Promise<void> {
    const number = ++counts.started;
    const logFile = join(directory, `submitter-${number}.log`);
    const dealt = aim === null ? matrix.deal(random) : { faults: aim, late: true };
    const faults = armed ? dealt.faults : "";
    const running = await spawnLogged({
      name: `submitter ${number}`,
      command: process.execPath,
      args: program,
      logFile,
      env: { ...cleanEnvironment(), ...env, CHAOS_FAULT_POINT: faults },
    });
    members.add({
      startedMs: performance.now(),
      leadMsMax: dealt.late ? LATE_LEAD_MS_MAX : LEAD_MS_MAX,
      running,
      logFile,
      read: 0,
      leadsSinceMs: null,
      standsStill: false,
      crashed: false,
    });
  }

  async function look(member: Member): Promise<void> {
    const ended = member.running.exit();
    await readLog(member);
    if (ended !== null) {
      members.delete(member);
      if (!member.crashed) await endedItself(member);
      return;
    }
    const { leadsSinceMs } = member;
    const tired = leadsSinceMs !== null && performance.now() - leadsSinceMs > member.leadMsMax;
    if (armed && tired && !member.standsStill) await killLeader();
  }

  /** Deposed, or what it lost was fatal. A few that end at once may have lost their start; many have another reason. */
  async function endedItself(member: Member): Promise<void> {
    counts.endedItself++;
    const atOnce =
      performance.now() - member.startedMs < STARTING_MS && member.leadsSinceMs === null;
    failedStarts = atOnce ? failedStarts + 1 : 0;
    if (failedStarts >= FAILED_STARTS_MAX)
      throw new Error(`submitters do not start any more:\n${await member.running.logTail()}`);
  }

  async function readLog(member: Member): Promise<void> {
    const text = await readFile(member.logFile).catch(() => Buffer.alloc(0));
    const end = text.lastIndexOf(0x0a) + 1;
    const fresh = text.subarray(member.read, end).toString("utf8");
    member.read = Math.max(member.read, end);
    for (const line of fresh.split("\n")) {
      if (line.includes('"this process leads"')) {
        member.leadsSinceMs = performance.now();
        counts.leads++;
      }
      const { point, mode } = FAULT_LINE.exec(line)?.groups ?? {};
      if (point !== undefined && isMode(mode)) met(member, point, mode);
    }
  }

  function met(member: Member, point: string, mode: Mode): void {
    matrix.note({ point, mode });
    if (mode === "lose") counts.lost++;
    if (mode === "kill") {
      counts.killed++;
      member.crashed = true;
    }
    if (mode === "stop") {
      counts.stopped++;
      member.standsStill = true;
      const waking = wakeLater(member).finally(() => background.delete(waking));
      background.add(waking);
    }
  }

  /** Past the lease by as much again, and until another process leads. */
  async function wakeLater(member: Member): Promise<void> {
    const before = await leaderEpoch().catch(() => null);
    const sinceMs = performance.now();
    // Its place is taken by one that runs: two or more are alive besides it.
    members.delete(member);
    await sleep(2 * leaseTtlMs, undefined, { signal }).catch(() => {});
    let succeeded = false;
    while (!succeeded && performance.now() - sinceMs < SUCCESSOR_WAIT_MS && !signal.aborted) {
      const now = await leaderEpoch().catch(() => null);
      succeeded = before !== null && now !== null && now > before;
      if (!succeeded) await sleep(200, undefined, { signal }).catch(() => {});
    }
    if (succeeded) counts.wokenBesideSuccessor++;
    await member.running.resume();
    // Deposed, it has to find that out by itself.
    const ended = await Promise.race([
      member.running.exited.then(() => true),
      sleep(8_000, false, { signal, ref: false }).catch(() => false),
    ]);
    await readLog(member);
    if (ended) counts.zombiesEnded++;
    await member.running.kill();
  }

  return { counts, start, disarm, killLeader, tails, stop };
}

const isMode = (text: string | undefined): text is Mode => MODES.some((mode) => mode === text);
