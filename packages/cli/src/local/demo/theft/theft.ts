import { join } from "node:path";
import { FIRST_ATTEMPT, logHashOf, type ObservedLog } from "@quorate/bridge/chain";
import type { LocalCluster } from "@quorate/dev/cluster";
import { startAnvil } from "@quorate/dev/servers";
import { CliError } from "../../../shell/failure.ts";
import type { Theatre } from "../play.ts";
import type { ClusterNeeds } from "../scenarios.ts";
import { ETHER, GuardedStage, TERMS } from "./guarded-stage.ts";
import { Thieves } from "./thieves.ts";

const SOURCE_CHAIN_ID = 1_337;
/**
 * Alice and Bob start with no ether and pay no gas, so their balances are exactly what the guard
 * paid.
 */
const ALICE = `0x${"a11ce".repeat(8)}`;
const BOB = `0x${"b0b0".repeat(10)}`;
const AMOUNTS = { alice: 2n, bob: 1n, small: 5n, large: 900n } as const;

/** The theft demo's outcome. Amounts are decimal strings. */
export interface TheftResult {
  readonly guard: string;
  /** The cluster whose keys were stolen, and the one that the guard follows now. */
  readonly clusters: readonly [string, string];
  readonly allowanceWei: string;
  readonly forgedWei: string;
  readonly lostWei: string;
  readonly depositedWei: string;
  readonly paidWei: string;
  readonly pauses: number;
  /** How many guardians approved the large forgery, and the guard's answer to it after the delay. */
  readonly forgedHold: { readonly approvals: number; readonly refusal: string };
  /** The problems that `status` showed during the theft, on a trustee without a watch. */
  readonly reported: readonly string[];
}

const needsOf = (name: string): ClusterNeeds => ({
  name,
  absent: [],
  rules: { settleMs: 200, deadlineMs: 60_000 },
});

/**
 * Runs the theft demo: thieves use all keys of four of the five trustees while no watch runs, the
 * fifth trustee's watch then pauses the guard, and the owner recovers. The caller's
 * `withPlayground` stops the second chain, and any process that a failure leaves running.
 * @throws CliError if a step has an unexpected outcome
 */
export async function playTheft(
  build: (needs: ClusterNeeds) => Promise<LocalCluster>,
  { servers, signal, say, style }: Pick<Theatre, "servers" | "signal" | "say" | "style">,
): Promise<TheftResult> {
  const act = (title: string): void => say(`\n${style.bold(title)}`);
  const tell = (text: string): void => say(`  ${text}`);
  const waitFor = (what: string): void => tell(style.dim(`waiting for ${what}`));
  const expect = (what: string, found: string, expected: string): void => {
    if (found !== expected) throw new CliError(`${what} must be ${expected}, but is ${found}`);
    tell(`${what}: ${found}`);
  };

  act("1. A guarded bridge pays an honest deposit");
  waitFor("a cluster with 256-bit values, a second Anvil, five observers and a relay");
  const robbed = await build(needsOf("robbed"));
  const logFile = join(robbed.directory, "source-chain.log");
  const source = await startAnvil({ chainId: SOURCE_CHAIN_ID, logFile, signal });
  const chains = { source, destination: servers.anvil };
  const stage = await GuardedStage.deploy(chains, robbed, signal, "approval");
  const { bridge } = stage;
  const [relay] = await Promise.all([stage.startRelay(robbed.directory), stage.observe(robbed)]);
  tell(
    `the guard has ${TERMS.fundsWei / ETHER} ether. It pays up to ${TERMS.allowanceWei / ETHER} an hour at once, and holds more for ${TERMS.delaySeconds / 60} minutes`,
  );
  tell("each trustee has a guardian key, and a hold needs the approval of all five");
  const first = await bridge.deposit(ALICE, AMOUNTS.alice * ETHER);
  await stage.finalize();
  await stage.untilState(first, "paid");
  tell(
    `Alice deposits ${AMOUNTS.alice} ether. The trustees record that, and the relay presents it`,
  );

  act("2. Thieves take four trustees' machines, and no watch runs");
  await stage.stopObservers();
  const thieves = new Thieves(stage, robbed);
  const present = async (log: ObservedLog, expected: string): Promise<void> => {
    const what = `an invented deposit of ${BigInt(log.data) / ETHER} ether`;
    expect(what, await thieves.present(log, FIRST_ATTEMPT), expected);
  };
  const small = thieves.invent(first, AMOUNTS.small * ETHER);
  const large = thieves.invent(first, AMOUNTS.large * ETHER);
  await thieves.record([small, large], FIRST_ATTEMPT);
  tell("the recorder accepts two results that have four signatures and no vote");
  await present(small, "paid");
  await present(large, "held");
  await thieves.approve([large]);
  const approvers = await bridge.guard.approversOf(logHashOf(bridge.route, large));
  expect("its approvals by stolen guardian keys", String(approvers.length), "4");
  await stage.pass(TERMS.delaySeconds);
  const refusal = await thieves.present(large, FIRST_ATTEMPT);
  expect(`the same deposit, ${TERMS.delaySeconds / 60} minutes later`, refusal, "MissingApprovals");

  act("3. The fifth trustee's watch returns, and pauses");
  tell("without a pause, the thieves could take the allowance again as it refills");
  waitFor("the observers");
  await stage.observe(robbed);
  await stage.untilPaused();
  tell("the watch in trustee-5's observer has paused the guard");
  const reported = (await stage.untilReported(robbed)).map((one) => `${one.alert}: ${one.cause}`);
  tell("the other trustees' status and page say:");
  for (const line of reported) tell(`  ${line}`);
  await present(large, "EnforcedPause");
  const second = await bridge.deposit(BOB, AMOUNTS.bob * ETHER);
  tell(`Bob deposits ${AMOUNTS.bob} ether, which can't be paid for now`);

  act("4. The owner moves the guard to a new cluster");
  await Promise.all([stage.stopObservers(), robbed.stop()]);
  waitFor("a cluster with new keys");
  const successor = await build(needsOf("successor"));
  await stage.move(successor);
  await stage.replaceGuardians(successor);
  await stage.resume();
  tell("after announcements and the delay, the owner moves, replaces the guardians and resumes");
  await present(large, "NotRecorded");

  act("5. The honest deposits are paid");
  waitFor("the new observers, which read the source from its first block");
  await stage.observe(successor, "all");
  await stage.untilState(second, "paid");
  const [alice, bob, lostWei] = await Promise.all([
    bridge.balanceWei(ALICE),
    bridge.balanceWei(BOB),
    bridge.balanceWei(Thieves.RECIPIENT),
  ]);
  expect("Alice's wei", String(alice), String(AMOUNTS.alice * ETHER));
  expect("Bob's wei", String(bob), String(AMOUNTS.bob * ETHER));
  expect("the thieves' wei", String(lostWei), String(AMOUNTS.small * ETHER));
  await Promise.all([relay.stop(), stage.stopObservers()]);
  return {
    guard: bridge.route.consumer,
    clusters: [robbed.clusterId, (await bridge.guard.status()).clusterId],
    allowanceWei: String(TERMS.allowanceWei),
    forgedWei: String(BigInt(small.data) + BigInt(large.data)),
    lostWei: String(lostWei),
    depositedWei: String(BigInt(first.data) + BigInt(second.data)),
    paidWei: String(alice + bob),
    pauses: (await bridge.events()).filter(({ kind }) => kind === "paused").length,
    forgedHold: { approvals: approvers.length, refusal },
    reported,
  };
}

export function describeTheft({ forgedWei, lostWei }: TheftResult): string {
  const ether = (wei: string): bigint => BigInt(wei) / ETHER;
  return `The thieves forged ${ether(forgedWei)} ether and got ${ether(lostWei)}. Each honest deposit was paid once.`;
}
