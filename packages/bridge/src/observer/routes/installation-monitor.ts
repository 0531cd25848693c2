import type { Answer, NODE_API, NodeClient } from "@quorate/api";
import type { Hex, MetricsFactory } from "@quorate/core/ports";
import type { Problems, Step, Task } from "@quorate/core/runtime";
import { AgreedChain } from "@quorate/evm";
import type { ObserverSettings } from "@quorate/platform/settings";
import { Installation, isAdapterTopic } from "../../chain/adapters/installation/installation.ts";
import { JOB_TOPIC } from "../../chain/adapters/open-adapter.ts";
import type { Route } from "../../chain/consumer/ids.ts";
import { messageOf } from "../../deposits/errors.ts";
import { jobsOf } from "../../deposits/jobs.ts";
import type { AgreedSource } from "../../deposits/source/agreed-source.ts";
import type { Environment } from "../../deposits/source/compose-source.ts";

/** The parts of a route's connections that the monitor uses. */
interface Connections extends Environment {
  readonly route: Route;
  readonly topic: Hex;
  readonly source: AgreedSource;
  readonly node: NodeClient;
  readonly problems: Problems;
}

/**
 * The interval between checks, in ms. An owner rarely changes its application, and a check takes 10
 * to 30 calls for each origin.
 */
const CHECK_MS = 600_000;
const RETRY_MS = 60_000;

export interface InstallationGauges {
  readonly faults: () => number;
  readonly ageSeconds: () => number;
}

export function installationGauges(factory: MetricsFactory, read?: InstallationGauges): void {
  factory.gauge({
    name: "observer_adapter_faults",
    help: "Checks of an adapter's installation that fail, such as whether the application requires it.",
    ...(read && { collect: read.faults }),
  });
  factory.gauge({
    name: "observer_adapter_check_age_seconds",
    help: "Time since an adapter's installation was last read, or since the start.",
    ...(read && { collect: read.ageSeconds }),
  });
}

/** A check's result. Its name is any text, because a later node may know more checks. */
type Finding = Answer<typeof NODE_API.routes.installation>["findings"][number];

type Side = "destination" | "source";

/** The result of checking one side of a route. */
type Reading = { readonly findings: readonly Finding[] } | { readonly problem: string };

/**
 * Periodically checks that the application still requires Quorate's bridge adapter, as `bridge
 * check` does. The node reads the destination chain, and the observer reads the source. The result
 * is only displayed, and never stops a vote.
 */
export class InstallationMonitor {
  readonly #settings: ObserverSettings;
  readonly #connections: Connections;
  readonly #sending: Installation | null;
  /** The last check results for the source and the destination. They are kept during an outage. */
  readonly #findings = new Map<Side, readonly Finding[]>();
  #problem: string | null = null;

  /** Null if the route's event is not that of an adapter. */
  static open(settings: ObserverSettings, connections: Connections): InstallationMonitor | null {
    return isAdapterTopic(connections.topic)
      ? new InstallationMonitor(settings, connections)
      : null;
  }

  private constructor(settings: ObserverSettings, connections: Connections) {
    const { rpcUrls, chainId, timeoutMs, address } = settings.source;
    const { quorum } = connections.source.panel;
    const openSource = (): AgreedChain =>
      new AgreedChain({ rpcUrls, chainId, timeoutMs }, connections, quorum);
    this.#settings = settings;
    this.#connections = connections;
    this.#sending =
      connections.topic === JOB_TOPIC ? new Installation(openSource(), address) : null;
  }

  /**
   * The check results, with failures listed in `destination.allowMismatch` downgraded to warnings.
   */
  get findings(): readonly Finding[] {
    const allowed: readonly string[] = this.#settings.destination.allowMismatch ?? [];
    return [...this.#findings.values()].flat().map((finding) => {
      const isAllowed = finding.level === "fail" && allowed.includes(finding.name);
      if (!isAllowed) return finding;
      return { ...finding, level: "warn", advice: "allowed by destination.allowMismatch" };
    });
  }

  get faults(): readonly Finding[] {
    return this.findings.filter(({ level }) => level === "fail");
  }

  /** Why the last check was incomplete. Null if both sides have answered. */
  get problem(): string | null {
    return this.#problem;
  }

  /** Reads both sides once. It rejects only if the signal aborts. */
  async check(signal: AbortSignal): Promise<void> {
    const { node, route } = this.#connections;
    const readings = [
      ["destination", await attempt(askNode(node, route.consumer, signal), signal)],
      ["source", await attempt(this.#readSource(signal), signal)],
    ] as const;
    const problems: string[] = [];
    for (const [side, reading] of readings) {
      if ("findings" in reading) problems.push(...this.#update(side, reading.findings));
      else problems.push(`the ${side} can't be read: ${reading.problem}`);
    }
    this.#problem = problems.length === 0 ? null : problems.join("; ");
  }

  /**
   * Repeats the check, and shows the result in `/ready` and in the metrics.
   * @param hasEnded whether the route has passed its end, after which its adapter may be replaced
   */
  tasks(hasEnded: () => boolean): Record<string, Task> {
    const { clock, problems, metrics } = this.#connections;
    let readMs = clock.monotonicMs();
    installationGauges(metrics, {
      faults: () => this.faults.length,
      ageSeconds: () => (clock.monotonicMs() - readMs) / 1_000,
    });
    const step: Step = async (signal) => {
      if (hasEnded()) this.#forget();
      else await this.check(signal);
      if (this.#problem === null) readMs = clock.monotonicMs();
      const unread = this.#problem === null ? [] : [`not checked: ${this.#problem}`];
      const texts = [...this.faults.map(({ name, detail }) => `${name}: ${detail}`), ...unread];
      problems.set("installation", texts.length === 0 ? null : texts.join("; "));
      return this.#problem === null ? CHECK_MS : RETRY_MS;
    };
    return jobsOf({ "checking the installation": step }, this.#connections);
  }

  /**
   * Stores one chain's check results. An earlier failure is kept if its check was inconclusive this
   * time, so that an outage does not clear it.
   * @returns a message for each failure that was kept
   */
  #update(side: Side, findings: readonly Finding[]): readonly string[] {
    const isJudged = (name: string): boolean =>
      findings.some((one) => one.name === name && one.level !== "unknown");
    const faulty = new Set(this.faults.map(({ name }) => name));
    const kept = (this.#findings.get(side) ?? []).filter(
      ({ name, level }) => level === "fail" && faulty.has(name) && !isJudged(name),
    );
    this.#findings.set(side, [...kept, ...findings]);
    return kept.map(({ name }) => {
      const reason =
        findings.find((one) => one.name === name)?.detail ?? "the check returned no result";
      return `${name} could not be repeated: ${reason}`;
    });
  }

  #forget(): void {
    this.#findings.clear();
    this.#problem = null;
  }

  async #readSource(signal: AbortSignal): Promise<Reading> {
    return { findings: (await this.#sending?.judgeSending({ signal })) ?? [] };
  }
}

async function askNode(node: NodeClient, consumer: string, signal: AbortSignal): Promise<Reading> {
  const { findings, problem } = await node.installation(consumer, { signal });
  return problem === null ? { findings } : { problem };
}

/** Any error is caught, because this check must not end the route's other tasks. */
async function attempt(reading: Promise<Reading>, signal: AbortSignal): Promise<Reading> {
  try {
    return await reading;
  } catch (error) {
    signal.throwIfAborted();
    return { problem: messageOf(error) };
  }
}
