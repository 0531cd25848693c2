import { KUBERNETES, type Program } from "./programs.ts";

/** One run of an npm script that takes too long for CI. */
export interface Suite {
  readonly name: string;
  /** Who orders the votes. Null for a suite that has no order, or plays both itself. */
  readonly order: "etcd" | "trustees" | null;
  /** The script's name and its arguments. */
  readonly command: readonly string[];
  /** Without one of these it would leave a check out. */
  readonly needs: readonly Program[];
  /** It only computes, and never waits on the real clock. So it runs beside the others, at a low priority. */
  readonly isBackground?: boolean;
}

/** As an argument: a folder of the suite's own that does not exist yet. */
export const NEW_FOLDER = "NEW_FOLDER";

const suite = (name: string, order: Suite["order"], line: string, ...needs: Program[]): Suite => ({
  name: order === null ? name : `${name}-${order}`,
  order,
  command: line.split(" "),
  needs,
});

const inBackground = (one: Suite): Suite => ({ ...one, isBackground: true });

const inBothOrders = (group: string, ...needs: Program[]): Suite[] => [
  suite(group, "etcd", `scenarios ${group}`, ...needs),
  suite(group, "trustees", `scenarios ${group}`, ...needs),
];

/** Scenarios that only measure. `size` has their checks of results and of the audit. */
export const MEASURING = ["deposits", "ledger", "ledger-cost"];

/** The suites at full length, roughly by the time that they take, so that a failure shows early. */
export const SUITES: readonly Suite[] = [
  suite("observability", null, "check observability"),
  suite("trace", "etcd", `check trace --demo ${NEW_FOLDER}`),
  inBackground(suite("fuzz", null, "sim fuzz")),
  suite("planted", null, "check planted"),
  inBackground(suite("tla", null, "check tla")),
  suite("gated", null, "check gated alerts dashboards helm install tlog", ...KUBERNETES),
  suite("sim", "etcd", "sim etcd"),
  suite("sim-mutants", "etcd", "sim etcd --mutants"),
  inBackground(suite("sim-questions", null, "sim questions")),
  inBackground(suite("sim-consensus", "trustees", "sim consensus")),
  inBackground(suite("sim-log", "trustees", "sim bft")),
  inBackground(suite("sim-blocks", "trustees", "sim bft --blocks")),
  suite("release", null, "scenarios release"),
  suite("browser", null, "check browser --full", "chromium"),
  ...inBothOrders("outcomes"),
  ...inBothOrders("bridge"),
  suite("adapters", "trustees", "scenarios adapters"),
  ...inBothOrders("incidents", "chromium"),
  ...inBothOrders("profiles"),
  suite("compose", "etcd", "check compose --all-recipes"),
  suite("compose", "trustees", "check compose --order trustees"),
  ...inBothOrders("attacks"),
  ...inBothOrders("chaos", "ip", "iptables"),
  // Each of these fetches its own programs, and reports itself as incomplete where it can't run.
  suite("pgbouncer", "etcd", "scenarios pgbouncer"),
  suite("maintenance", "etcd", "scenarios maintenance"),
  suite("ethereumjs", "trustees", "scenarios ethereumjs"),
  suite("pods", "trustees", "scenarios pods"),
  suite("submitter", "etcd", "scenarios submitter"),
  suite("load", "etcd", "scenarios load"),
  suite("costs", "etcd", "scenarios gas chain audit size"),
  suite("costs", "trustees", "scenarios size"),
  suite("slow", null, "test --tags-filter=slow", "chromium"),
  // These parts of the benchmark are the only checks of results on large stores.
  suite("newcomer", "trustees", "bench catch-up newcomer"),
  suite("backlog", null, "bench backlog --rounds 1"),
  ...inBothOrders("soak"),
];

/**
 * What a suite runs without `--full`: fewer seeds, less load, or some of a group's scenarios.
 * It leaves out what CI has run in the same form, and is null if nothing remains. A suite that is
 * not listed always runs in full.
 */
export const SHORTER_COMMANDS: Readonly<Record<string, string | null>> = {
  fuzz: "sim fuzz --frames 10000",
  "sim-etcd": "sim etcd --seeds 100",
  "sim-questions": "sim questions --seeds 30",
  "sim-log-trustees": "sim bft --seeds 100",
  "sim-blocks-trustees": "sim bft --blocks --seeds 400",
  release: "scenarios --short migrate-etcd upgrade-etcd upgrade-trustees",
  "outcomes-etcd": "scenarios outcomes --set ids=600 --set questions=600",
  "outcomes-trustees": "scenarios outcomes --set ids=600",
  "bridge-etcd": "scenarios bridge --set deposits=200",
  // The group's other scenarios check observers and relays alone, which no mode changes.
  "bridge-trustees": "scenarios --short bridge theft approvals",
  "profiles-etcd": "scenarios --short load-balanced",
  "profiles-trustees": "scenarios --short profiles",
  "compose-etcd": "check compose",
  "attacks-etcd": "scenarios --short attacks",
  "attacks-trustees": "scenarios --short attacks",
  "chaos-etcd":
    "scenarios --short node-crash network-partition etcd-failure postgres-failure rules-upgrade",
  "chaos-trustees": "scenarios --short byzantine-nodes network-partition log-restart rules-upgrade",
  "submitter-etcd": "scenarios --short early-certificate",
  "load-etcd": null,
  "costs-etcd": "scenarios audit size --set ids=5000",
  "costs-trustees": "scenarios size --set ids=5000",
  "newcomer-trustees": "bench catch-up newcomer --votes 100000",
  backlog: "bench backlog --rounds 1 --ids 3000",
  "soak-etcd": "scenarios --short soak",
  "soak-trustees": "scenarios --short soak",
};

/** Every suite, in the form that fits one sitting. */
export const SHORTER_SUITES: readonly Suite[] = SUITES.filter(
  ({ name }) => SHORTER_COMMANDS[name] !== null,
).map((full) => ({ ...full, command: SHORTER_COMMANDS[full.name]?.split(" ") ?? full.command }));
