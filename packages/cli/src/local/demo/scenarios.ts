import type { AbortReason, Rules, TxStatus, ViolationType } from "@quorate/core";

/** How a scenario must end. */
export interface Expectation {
  readonly status: Extract<TxStatus, "CONFIRMED" | "ABORTED_BYZANTINE">;
  /** The value that the contract must hold, or null if it must hold none. */
  readonly onChain: string | null;
  readonly reason: AbortReason | null;
  readonly banned: readonly string[];
  readonly violations: readonly ViolationType[];
  /** The number of recorded votes for each value. */
  readonly votes: Readonly<Record<string, number>>;
  /** The expected outcome as a sentence for the output. */
  readonly words: string;
}

/** The actions available to a scenario's script. */
export interface Stage {
  /** A trustee gives its node a value for a question, or corrects the value `replaces`. */
  give(nodeId: string, name: string, value: string, replaces?: string): Promise<void>;
  /** Waits until the dissenter holds the question at every other node. */
  held(name: string, dissenter: string): Promise<void>;
  /** A trustee votes through its own node. */
  cast(nodeId: string, value: string): Promise<void>;
  /**
   * Publishes a vote from a misbehaving peer with the trustee's key, even if the vote conflicts
   * with an earlier one. `tampered` corrupts the vote's signature.
   */
  publish(nodeId: string, value: string, options?: { readonly tampered: boolean }): Promise<void>;
  /** Waits until the id has this status. */
  reached(status: TxStatus): Promise<void>;
  /** Waits until the trustee's vote is recorded. */
  recorded(nodeId: string): Promise<void>;
  /** Waits until the trustee is banned. */
  banned(nodeId: string): Promise<void>;
  say(text: string): void;
}

/** The settings of the cluster that a scenario runs on. */
export interface ClusterNeeds {
  readonly name: string;
  /** Trustees whose node is not started. */
  readonly absent: readonly string[];
  readonly rules: Partial<Rules>;
}

export interface Scenario extends ClusterNeeds {
  readonly title: string;
  /** The id that the scenario votes on. Defaults to the scenario's name followed by `-tx`. */
  readonly txId?: string;
  /** Whether a misbehaving peer runs with the absent trustee's key. */
  readonly impostor: boolean;
  /**
   * The name of a scenario whose cluster this scenario reuses afterwards. That scenario must have
   * the same rules and nodes, and must ban no trustee.
   */
  readonly after?: string;
  readonly expected: Expectation;
  act(stage: Stage): Promise<void>;
}

export const TRUSTEES = 5;
export const THRESHOLD = 4;

const FOUR = ["trustee-1", "trustee-2", "trustee-3", "trustee-4"] as const;
const LAST = "trustee-5";

// A settle window long enough for a dissenting vote to arrive, even on a busy machine.
const SETTLE = { settleMs: 1_500 };
// Only `silent` waits for the deadline, so the others get a distant one. `double-vote` shares its
// cluster, and ends before its near deadline.
const FAR_DEADLINE = { ...SETTLE, deadlineMs: 60_000 };
// A long settle window, so that a dissent after four matching votes arrives in time even while
// other clusters are starting. No scenario waits for this window to end.
const FAR_WINDOW = { settleMs: 20_000, deadlineMs: 60_000 };
const NEAR_DEADLINE = { ...SETTLE, deadlineMs: 7_000 };

/** Votes at the same time. In turns, the last vote could miss a deadline on a busy machine. */
async function castAll(stage: Stage, nodeIds: readonly string[], value: string): Promise<void> {
  await Promise.all(nodeIds.map((nodeId) => stage.cast(nodeId, value)));
}

const HONEST = { absent: [], impostor: false, rules: FAR_DEADLINE };
const IMPOSTOR = { absent: [LAST], impostor: true, rules: FAR_DEADLINE };
const CLEAN = { banned: [], violations: [] };
const PAID = { ...CLEAN, status: "CONFIRMED", onChain: "1", reason: null } as const;
const ABORTED = { ...CLEAN, status: "ABORTED_BYZANTINE", onChain: null } as const;
const caught = (type: ViolationType) => ({ banned: [LAST], violations: [type] });
const MINORITY: Expectation = {
  ...ABORTED,
  ...caught("MINORITY_VOTE"),
  reason: "MINORITY_VOTE",
  votes: { "1": 4, "2": 1 },
  words: "aborted, nothing on the chain, trustee-5 banned",
};

/** The demo's eight scenarios, in the order in which they are printed. */
export const SCENARIOS: readonly Scenario[] = [
  {
    ...HONEST,
    name: "question",
    title: "one trustee answers a question wrongly, and corrects its value",
    txId: "report:1",
    expected: {
      ...PAID,
      votes: { "1": 5 },
      words: "value 1 on the chain after one correction; nothing aborted, no trustee banned",
    },
    act: async (stage) => {
      await stage.give(LAST, "report", "2");
      for (const nodeId of FOUR) await stage.give(nodeId, "report", "1");
      await stage.held("report", LAST);
      await stage.give(LAST, "report", "1", "2");
    },
  },
  {
    ...HONEST,
    name: "consensus",
    title: "all five agree",
    expected: { ...PAID, votes: { "1": 5 }, words: "value 1 on the chain, no trustee banned" },
    act: (stage) => castAll(stage, [...FOUR, LAST], "1"),
  },
  {
    ...HONEST,
    rules: FAR_WINDOW,
    name: "minority-late",
    after: "split",
    title: "four agree, then one dissents within the settle window",
    expected: MINORITY,
    act: async (stage) => {
      await castAll(stage, FOUR, "1");
      await stage.reached("THRESHOLD_REACHED");
      await stage.cast(LAST, "2");
    },
  },
  {
    ...HONEST,
    name: "minority-first",
    after: "consensus",
    title: "the dissenter votes first, then four agree on another value",
    expected: MINORITY,
    act: async (stage) => {
      await stage.cast(LAST, "2");
      await castAll(stage, FOUR, "1");
    },
  },
  {
    ...IMPOSTOR,
    rules: NEAR_DEADLINE,
    name: "double-vote",
    after: "silent",
    title: "one trustee signs two different values",
    expected: {
      ...ABORTED,
      ...caught("DOUBLE_VOTING"),
      reason: "DOUBLE_VOTING",
      votes: { "1": 5 },
      words: "aborted, nothing on the chain, trustee-5 banned with both signatures as proof",
    },
    act: async (stage) => {
      await castAll(stage, FOUR.slice(0, 2), "1");
      await stage.publish(LAST, "1");
      await stage.recorded(LAST);
      await stage.publish(LAST, "2");
      await stage.banned(LAST);
      stage.say("the others still vote; it is recorded and changes nothing");
      await castAll(stage, FOUR.slice(2), "1");
    },
  },
  {
    ...IMPOSTOR,
    name: "bad-signature",
    title: "one trustee publishes a vote with an invalid signature",
    expected: {
      ...PAID,
      ...caught("INVALID_SIGNATURE"),
      votes: { "1": 4 },
      words: "trustee-5 banned, its vote dropped; the other four's value 1 on the chain",
    },
    act: async (stage) => {
      await castAll(stage, FOUR.slice(0, 2), "1");
      await stage.publish(LAST, "1", { tampered: true });
      await stage.banned(LAST);
      stage.say(
        "the transaction continues without that vote; otherwise one forger could abort any transaction",
      );
      await castAll(stage, FOUR.slice(2), "1");
    },
  },
  {
    absent: [LAST],
    impostor: false,
    rules: NEAR_DEADLINE,
    name: "silent",
    title: "one trustee is down",
    expected: {
      ...PAID,
      violations: ["SILENT_FAILURE"],
      votes: { "1": 4 },
      words: "value 1 on the chain; after the deadline the silence is recorded, no trustee banned",
    },
    act: (stage) => castAll(stage, FOUR, "1"),
  },
  {
    ...HONEST,
    rules: FAR_WINDOW,
    name: "split",
    title: "two, two and one: no value can reach four",
    expected: {
      ...ABORTED,
      reason: "SPLIT_VOTE",
      votes: { "1": 2, "2": 2, "3": 1 },
      words: "aborted as soon as no value can win; no trustee banned, because there is no majority",
    },
    act: async (stage) => {
      await castAll(stage, FOUR.slice(0, 2), "1");
      await castAll(stage, FOUR.slice(2), "2");
      await stage.cast(LAST, "3");
    },
  },
];
