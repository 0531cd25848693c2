import { createNodeClient, type DocumentDiff, type ProvenRow } from "@quorate/api";
import { deployListPayout } from "@quorate/bridge/chain";
import { assert } from "@quorate/core";
import type { LocalCluster } from "@quorate/dev/cluster";
import { askRpc, waitUntil } from "@quorate/dev/servers";
import {
  describeDocument,
  describeOther,
  renderDifference,
} from "../../client/documents/render.ts";
import { CliError } from "../../shell/failure.ts";
import type { Theatre } from "./play.ts";
import type { ClusterNeeds } from "./scenarios.ts";
import { accountOf } from "./theft/guarded-stage.ts";

const ROWS = 1_000;
const PERIOD = 1n;
const DAY_SECONDS = 86_400;
const MILLIETHER = 10n ** 15n;
/** Alice starts with no ether and pays no gas, so her balance is exactly what she was paid. */
const ALICE = `0x${"a11ce".repeat(8)}`;
const ALICE_WEI = 1_500n * MILLIETHER;
const WAIT_MS = 120_000;

/** The payout demo's outcome. Amounts are decimal strings. */
export interface PayoutResult {
  readonly name: string;
  readonly root: string;
  readonly rows: number;
  /** What `quorate diff` showed at the first trustee. */
  readonly diff: DocumentDiff;
  readonly claimed: ProvenRow;
  readonly paidWei: string;
  /** The contract's answers to a claim during the delay, and to a repeated one. */
  readonly refusals: readonly string[];
}

function listWith(aliceWei: bigint): (readonly [string, bigint])[] {
  const addressOf = (at: number): string => `0xfeed${at.toString(16).padStart(36, "0")}`;
  const others = Array.from({ length: ROWS - 1 }, (_, at) => [addressOf(at), MILLIETHER] as const);
  return [[ALICE, aliceWei], ...others];
}

/**
 * Runs the payout demo: one trustee's list differs, the comparison names the row, the trustee corrects
 * it, and a recipient is paid once.
 * @throws CliError if a step has an unexpected outcome
 */
export async function playPayout(
  build: (needs: ClusterNeeds) => Promise<LocalCluster>,
  { servers, signal, say, style }: Pick<Theatre, "servers" | "signal" | "say" | "style">,
): Promise<PayoutResult> {
  const act = (title: string): void => say(`\n${style.bold(title)}`);
  const tell = (text: string): void => say(text.replaceAll(/^/gm, "  "));
  const expect = (what: string, found: string, expected: string): string => {
    if (found !== expected) throw new CliError(`${what} must be ${expected}, but is ${found}`);
    tell(`${what}: ${found}`);
    return found;
  };
  const options = { signal };

  act("1. The owner funds a period");
  tell(style.dim("waiting for a cluster with 256-bit values"));
  const rules = { settleMs: 200, deadlineMs: 60_000 };
  const cluster = await build({ name: "payout", absent: [], rules });
  const payout = await deployListPayout({
    owner: accountOf(servers.anvil, "owner"),
    guardian: accountOf(servers.anvil, "guardian").address,
    recorder: cluster.recorder.address,
    clusterId: cluster.clusterId,
    delaySeconds: DAY_SECONDS,
    lifetimeSeconds: 90 * DAY_SECONDS,
  });
  const list = listWith(ALICE_WEI);
  const budgetWei = list.reduce((sum, [, amount]) => sum + amount, 0n);
  await payout.fund(PERIOD, budgetWei);
  const name = await payout.nameOf(PERIOD);
  tell(`the question ${name} has a budget of ${budgetWei} wei`);

  act("2. Each trustee gives its list, and one has a wrong row");
  const clients = cluster.nodes.map((node) => createNodeClient(node));
  const [first, last] = [clients[0], clients.at(-1)];
  assert(first !== undefined && last !== undefined, "the cluster has trustees");
  const wrong = await last.storeList(name, listWith(10n * ALICE_WEI), options);
  await last.give(name, wrong.value, options);
  for (const client of clients.slice(0, -1))
    await client.give(name, (await client.storeList(name, list, options)).value, options);
  const knowsAll = async (): Promise<boolean> => {
    const question = await first.question(name, options);
    return question?.trustees?.every(({ value }) => value !== null) === true;
  };
  await waitUntil(knowsAll, { what: "the trustees' values", timeoutMs: WAIT_MS, signal });
  expect("the question's state", (await first.question(name, options))?.state ?? "", "disputed");
  tell("no trustee has voted, and none is banned");

  act("3. quorate diff names the row");
  const diff = await first.diff(name, {}, options);
  tell(`here: ${diff.here.valueHex}, ${describeDocument(diff.here)}`);
  for (const other of diff.others)
    tell(`${describeOther(other)}\n${renderDifference(other, true, style)}`);

  act("4. That trustee corrects its list, and the others do nothing");
  const right = await last.storeList(name, list.toReversed(), options);
  await last.ask(name, right.value, { ...options, replaces: wrong.value });
  await first.ask(name, right.value, options);
  tell(`the chain has recorded the root ${right.valueHex}`);

  act("5. Alice is paid once, after the delay");
  const claimed = await first.row(name, ALICE, options);
  if (claimed === null) throw new CliError("the agreed list must have a row for Alice");
  tell(`a node gives her row, with a proof of ${claimed.proof.length} hashes`);
  // The chain's clock is about to jump, which no node needs to see.
  await cluster.stop();
  await payout.open(PERIOD);
  tell("all nodes stop. The period is opened, and a guardian has a day to cancel it");
  const claim = async (what: string, expected: string): Promise<string> => {
    const outcome = await payout.claim(PERIOD, claimed);
    return expect(what, outcome.kind === "paid" ? "paid" : outcome.error, expected);
  };
  const early = await claim("her claim at once", "StillDelayed");
  await askRpc(servers.anvil.rpcUrl, "evm_increaseTime", [DAY_SECONDS], signal);
  await askRpc(servers.anvil.rpcUrl, "evm_mine", [], signal);
  await claim("her claim a day later", "paid");
  const repeated = await claim("the same claim again", "RowAlreadySpent");
  const paidWei = expect("Alice's wei", String(await payout.balanceWei(ALICE)), String(ALICE_WEI));
  const refusals = [early, repeated];
  return { name, root: right.valueHex, rows: ROWS, diff, claimed, paidWei, refusals };
}
