import { TX_STATUSES } from "@quorate/core";
import * as fc from "fast-check";

/** Small on purpose: few transactions, trustees and values meet often. */
export const TALLY_TXS = ["tx-a", "tx-b", "tx-c"] as const;
export const TALLY_TRUSTEES = 4;

const COMMANDS_MAX = 24;

type Of<A> = A extends fc.Arbitrary<infer T> ? T : never;
export type CommitEntry = Of<typeof entry>;
export type TallyCommand = Of<typeof command>;

const tx = fc.constantFrom(...TALLY_TXS);
const node = fc.nat(TALLY_TRUSTEES - 1);
const grade = fc.constantFrom("PROOF", "OPINION");
const type = fc.constantFrom("DOUBLE_VOTING", "MINORITY_VOTE");
/** How many steps ago a version or revision was read. Mostly now, for most of what is stale only fails. */
const age = fc.constantFrom<number>(0, 0, 0, 0, 1, 3);

const perNode = <T extends { readonly node: number }>(item: fc.Arbitrary<T>, maxLength: number) =>
  fc.uniqueArray(item, { selector: (each) => each.node, maxLength });
const perTx = <T extends { readonly tx: string }>(item: fc.Arbitrary<T>) =>
  fc.uniqueArray(item, { selector: (each) => each.tx, minLength: 1, maxLength: TALLY_TXS.length });
const mostlyNone = <T>(weight: number, arbitrary: fc.Arbitrary<T[]>): fc.Arbitrary<readonly T[]> =>
  fc.oneof({ weight, arbitrary: fc.constant([]) }, { weight: 1, arbitrary });

const entry = fc.record({
  tx,
  age,
  bansAge: fc.constantFrom(0, 1, 3, COMMANDS_MAX),
  votes: perNode(fc.record({ node, value: fc.constantFrom(7, 8) }), 3),
  status: fc.constantFrom(...TX_STATUSES),
  withRecord: fc.constantFrom(true, true, true, false),
  decision: fc.constantFrom(null, null, null, "SUBMIT", "ABORT"),
  violations: mostlyNone(3, perNode(fc.record({ node, type }), 2)),
  bans: mostlyNone(4, perNode(fc.record({ node, grade }), 2)),
});

/**
 * A commit that bans goes in a Txn of its own beside the others of its call, in either order: so no
 * other one of the call may depend on it, or the outcome is open.
 */
function withoutRaces(entries: readonly CommitEntry[]): readonly CommitEntry[] {
  const alone = entries.find(({ bans }) => bans.length > 0);
  const voters = entries.filter((each) => each !== alone).flatMap(({ votes }) => votes);
  const others = new Set(voters.map((vote) => vote.node));
  return entries.map((each) => ({
    ...each,
    bans: each === alone ? each.bans.filter((ban) => !others.has(ban.node)) : [],
  }));
}

const of = <K extends string, T>(kind: K, weight: number, fields: fc.Arbitrary<T>) => ({
  weight,
  arbitrary: fields.map((values) => ({ kind, ...values })),
});

const epochAge = fc.constantFrom(0, 0, 0, 0, 0, 2);
const members = fc.uniqueArray(node, { minLength: 1, maxLength: TALLY_TRUSTEES });
const what = fc.constantFrom("next", "next", "too-far", "in-force");
const level = fc.constantFrom("votes", "all");

const command = fc.oneof(
  of("commit", 8, fc.record({ entries: perTx(entry).map(withoutRaces), epochAge })),
  of("violation", 2, fc.record({ tx, node, type, grade, named: fc.boolean() })),
  of("ban", 2, fc.record({ tx, node, grade, age })),
  of("receipts", 1, fc.record({ node, again: fc.boolean(), count: fc.constantFrom(1, 2, 3) })),
  of("trustees", 1, fc.record({ members, age, what })),
  of("purge", 4, fc.record({ requests: perTx(fc.record({ tx, level, age })) })),
);

/** After which steps somebody begins to watch. */
export const lateSteps = fc.array(fc.nat(COMMANDS_MAX), { maxLength: 2 });

export const tallyCommands = fc.array(command, {
  minLength: 1,
  maxLength: COMMANDS_MAX,
  size: "max",
});
