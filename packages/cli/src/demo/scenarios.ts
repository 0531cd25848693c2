import type { AbortReason, Rules, TxStatus, ValueBits, ViolationType } from "@quorate/core";

/** How a scenario must end. */
export interface Expectation {
  readonly status: Extract<TxStatus, "CONFIRMED" | "ABORTED_BYZANTINE">;
  /** What the contract must hold; null: nothing at all. */
  readonly onChain: string | null;
  readonly reason: AbortReason | null;
  readonly banned: readonly string[];
  readonly violations: readonly ViolationType[];
  /** Recorded votes of each value. */
  readonly votes: Readonly<Record<string, number>>;
  /** The same in words. */
  readonly words: string;
}

/** What a scenario may do. */
export interface Stage {
  /** A trustee votes through its own node. */
  cast(nodeId: string, value: string): Promise<void>;
  /** A peer with the trustee's key publishes a vote, whatever it signed before. `tampered` spoils the vote's own signature. */
  publish(nodeId: string, value: string, options?: { readonly tampered: boolean }): Promise<void>;
  /** Waits until the transaction has this status. */
  reached(status: TxStatus): Promise<void>;
  /** Waits until the trustee's vote is recorded. */
  recorded(nodeId: string): Promise<void>;
  /** Waits until the trustee is banned. */
  banned(nodeId: string): Promise<void>;
  say(text: string): void;
}

/** The cluster that a scenario is played on. */
export interface ClusterNeeds {
  readonly name: string;
  /** Trustees whose node is not started. */
  readonly absent: readonly string[];
  readonly rules: Partial<Rules>;
  readonly valueBits?: ValueBits;
}

export interface Scenario extends ClusterNeeds {
  readonly title: string;
  /** Default: NAME-tx. */
  readonly txId?: string;
  /** A misbehaving peer takes the place of the absent trustee. */
  readonly impostor: boolean;
  /** It takes over the cluster of this scenario, which has the same rules and nodes, and bans no trustee. */
  readonly after?: string;
  readonly expected: Expectation;
  act(stage: Stage): Promise<void>;
}

export const TRUSTEES = 5;
export const THRESHOLD = 4;

const FOUR = ["trustee-1", "trustee-2", "trustee-3", "trustee-4"] as const;
const LAST = "trustee-5";

// Long enough to dissent in, on a busy machine too.
const SETTLE = { settleMs: 1_500 };
// Only the silent scenario waits for the deadline. The double vote shares its cluster, and ends sooner.
const FAR_DEADLINE = { ...SETTLE, deadlineMs: 60_000 };
// Who dissents after four have agreed must not be late: other clusters start meanwhile. Nobody waits for its end.
const FAR_WINDOW = { settleMs: 20_000, deadlineMs: 60_000 };
const NEAR_DEADLINE = { ...SETTLE, deadlineMs: 7_000 };

async function castAll(stage: Stage, nodeIds: readonly string[], value: string): Promise<void> {
  for (const nodeId of nodeIds) await stage.cast(nodeId, value);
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

/** The seven, in order. */
export const SCENARIOS: readonly Scenario[] = [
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
    title: "one trustee publishes a vote with a spoiled signature",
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
      stage.say("the transaction goes on without it: else one forger could end any transaction");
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
