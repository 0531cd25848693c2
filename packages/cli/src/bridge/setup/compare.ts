// Compares the chains with a bridge file. Each check is named after the key that it verifies.

import {
  bareName,
  GuardReader,
  hasCode,
  integerOf,
  NATIVE_ASSET,
  readViews,
  readWord,
} from "@quorate/bridge/chain";
import { formatAmount } from "@quorate/bridge/deposits";
import { finalityProblem } from "@quorate/bridge/observer";
import { isRecord } from "@quorate/core";
import { newestBlockNumber } from "@quorate/evm";
import type { Bridge } from "@quorate/platform/settings";
import { check, type DoctorCheck, notChecked, probe, verdicts } from "../../doctor/check.ts";
import { COMMAND } from "../../shell/command-name.ts";
import type { Output } from "../../shell/terminal.ts";
import { type BridgeFile, placeOf, refusal, type Tree } from "../bridge-file.ts";
import { APPROVALS_ARGUMENT } from "../payments/approval-count.ts";
import { durationOf } from "../payments/words.ts";
import { addressOfWord, checkMailboxFilter, readPath } from "./adapter-path.ts";
import { compareApprovals } from "./approvals.ts";
import type { BridgeChains, PlannedAllowance } from "./bridge-chains.ts";

export interface BridgeAccess {
  readonly file: BridgeFile;
  readonly chains: BridgeChains;
  readonly allowances: readonly PlannedAllowance[];
}

export const isAddress = (json: unknown): json is string =>
  typeof json === "string" && /^0x[0-9a-f]{40}$/i.test(json);

/**
 * Prints the checks' warnings, and throws if any check failed.
 * @throws CliError with each failed check's key and line
 */
export function insistOn(checks: readonly DoctorCheck[], file: BridgeFile, out: Output): void {
  const wordsOf = ({ detail, advice }: DoctorCheck): string =>
    advice === null ? detail : `${detail}: ${advice}`;
  for (const one of checks)
    if (one.level === "warn") out.warn(`${placeOf(file, one.name)}: ${wordsOf(one)}`);
  const failed = checks.filter(({ level }) => level === "fail");
  if (failed.length > 0)
    throw refusal(
      file,
      failed.map((one) => ({ path: one.name, message: wordsOf(one) })),
    );
}

/**
 * The checks that are possible before the deployment.
 * @param isSourceFuture the source contract is not deployed yet, so missing code only warns
 */
export async function checkPlan(
  { file: { bridge }, chains, allowances }: BridgeAccess,
  isSourceFuture = false,
): Promise<readonly DoctorCheck[]> {
  const { source, destination, cluster } = bridge;
  const checks: DoctorCheck[] = [];
  const lacking = (chainId: number, address: string): string =>
    `chain ${chainId} has no contract at ${address}`;
  const expectCode = async (
    key: string,
    address: string,
    level: "warn" | "fail",
    advice: string,
  ): Promise<void> => {
    if (!(await hasCode(chains.destination, address)))
      checks.push(check(key, level, lacking(destination.chainId, address), advice));
  };
  if (!(await hasCode(chains.source, source.address)))
    checks.push(
      check(
        "source.address",
        isSourceFuture ? "warn" : "fail",
        lacking(source.chainId, source.address),
        isSourceFuture
          ? "a consumer's source can never change"
          : "a consumer's source can never change, so no deposit would be paid. If the source is deployed later, give bridge deploy --future-source",
      ),
    );
  const newest = await newestBlockNumber(chains.source);
  if (source.startBlock > newest + 1)
    checks.push(
      check(
        "source.startBlock",
        "warn",
        `chain ${source.chainId} is only at block ${newest}`,
        "deposits before the start block are never paid",
      ),
    );
  if (source.endBlock !== undefined && source.endBlock < newest)
    checks.push(
      check(
        "source.endBlock",
        "warn",
        `is ${source.endBlock}, and chain ${source.chainId} is already at block ${newest}`,
        "later deposits are never paid, unless a successor takes them",
      ),
    );
  if (cluster !== undefined)
    await expectCode(
      "cluster.recorder",
      cluster.recorder,
      "fail",
      `deploy it first, with ${COMMAND} cluster deploy-contract`,
    );
  for (const [name, value] of Object.entries(bridge.arguments))
    if (isAddress(value) && !(await hasCode(chains.source, value)))
      await expectCode(
        `arguments.${name}`,
        value,
        "warn",
        "the source chain has no contract there either",
      );
  checks.push(...checkFinality(source, integerOf(bridge.arguments["confirmationsMax"])));
  for (const { key, asset } of allowances)
    if (asset !== NATIVE_ASSET)
      await expectCode(`${key}.asset`, asset, "warn", "so it is not a token");
  return checks;
}

/**
 * Checks `source.finality` for an adapter that attests a number of block confirmations: the
 * observers must wait for at least that many.
 */
function checkFinality(
  { finality }: Bridge["source"],
  confirmationsMax: bigint | null,
): readonly DoctorCheck[] {
  const problem = finalityProblem(finality, Number(confirmationsMax ?? 0));
  return problem === null ? [] : [check("source.finality", "fail", problem)];
}

function same(key: string, found: string | null | undefined, expected: string): DoctorCheck {
  const { ok, fail } = verdicts(key);
  return found === expected
    ? ok(expected)
    : fail(
        `the contract has ${found ?? "none"}, but the file has ${expected}`,
        "the other parties rely on the file. If the contract is right, as after an owner's change, update the file",
      );
}

/** Compares the deployed consumer's views with the file. `checkCode` compares its code. */
export async function checkDeployment(access: BridgeAccess): Promise<readonly DoctorCheck[]> {
  const { file, chains } = access;
  const { source, cluster, guard, deployment } = file.bridge;
  const undeployed = `the coordinator runs ${COMMAND} bridge deploy, and hands out the file afterwards`;
  if (deployment === undefined || cluster === undefined)
    return [check(deployment ? "cluster" : "deployment", "fail", "is missing", undeployed)];
  const consumer = chains.at(deployment.address);
  const [recorder, clusterId, chainId, address, topic, firstBlock] = await readViews(consumer, [
    "recorder",
    "clusterId",
    "sourceChainId",
    "source",
    "sourceEvent",
    "firstSourceBlock",
  ]);
  if (!recorder)
    return [check("deployment.address", "fail", "the chain has no consumer there", undeployed)];
  const path = await readPath(consumer);
  const checks = [
    same("cluster.id", clusterId, cluster.id),
    same("cluster.recorder", recorder, cluster.recorder),
    same("source.chainId", chainId, String(source.chainId)),
    same("source.address", address, source.address),
    ...(topic ? [same("source.event", topic, file.topic)] : []),
    ...checkMailboxFilter(file, path),
    ...(await checkArguments(access, deployment.address, path)),
    ...("confirmationsMax" in file.bridge.arguments
      ? []
      : checkFinality(source, await readWord(consumer, "confirmationsMax"))),
  ];
  const isGuard = Boolean(topic && firstBlock);
  if (isGuard !== (guard !== undefined))
    return [
      ...checks,
      check(
        "guard",
        "fail",
        isGuard ? "is missing, but the contract is a guard" : "the contract is not a guard",
      ),
    ];
  if (guard === undefined) return checks;
  return [
    ...checks,
    checkStart(source.startBlock, Number(firstBlock)),
    ...(await checkGuard(access, guard, deployment.address)),
    ...(await checkBlock(access, deployment)),
  ];
}

/**
 * Checks that `deployment.block` is not after the real deployment. Watches start reading the
 * guard's events at that block, so they would miss payments that were held earlier.
 */
async function checkBlock(
  { chains }: BridgeAccess,
  { address, block }: NonNullable<Bridge["deployment"]>,
): Promise<readonly DoctorCheck[]> {
  const { fail, skip } = verdicts("deployment.block");
  if (block <= Number(await readWord(chains.at(address), "deployedAtBlock"))) return [];
  const newest = await newestBlockNumber(chains.destination);
  if (block > newest) return [fail(`the chain is only at block ${newest}`)];
  // On some rollups `deployedAtBlock` is the parent chain's block number, so look for the code in
  // the state before `deployment.block`.
  const earlier = await probe(() => hasCode(chains.destination, address, block - 1));
  if (!earlier.ok) return [skip(earlier.problem)];
  return earlier.value
    ? [fail("the guard was deployed earlier than deployment.block says: correct that block number")]
    : [];
}

function checkStart(startBlock: number, firstBlock: number): DoctorCheck {
  if (startBlock <= firstBlock)
    return same("source.startBlock", String(firstBlock), String(startBlock));
  const advice = `lower it, unless all deposits before ${startBlock} are paid`;
  return check("source.startBlock", "warn", `the guard pays from block ${firstBlock} on`, advice);
}

/**
 * Compares each address or number in `arguments` with the contract's view or path member of the
 * same name. Other arguments are listed as not checked.
 */
async function checkArguments(
  { file, chains }: BridgeAccess,
  consumer: string,
  path: ReadonlyMap<string, bigint>,
): Promise<readonly DoctorCheck[]> {
  const checks: DoctorCheck[] = [];
  const unseen: string[] = [];
  const compare = async (group: Tree, within: string): Promise<void> => {
    for (const [name, value] of Object.entries(group)) {
      if (isRecord(value)) {
        await compare(value, `${within}${name}.`);
        continue;
      }
      const view = bareName(name);
      // `checkGuard` compares this argument, even if the file or the contract lacks it.
      if (view === APPROVALS_ARGUMENT && file.bridge.guard !== undefined) continue;
      const expected = isAddress(value) ? BigInt(value) : integerOf(value);
      const isComparable = expected !== null && expected >= 0n && /^[A-Za-z]\w*$/.test(view);
      const found = isComparable
        ? (path.get(view) ?? (await readWord(chains.at(consumer), view)))
        : null;
      const textOf = (word: bigint): string =>
        isAddress(value) ? addressOfWord(word) : String(word);
      if (found === null || expected === null) unseen.push(within + name);
      else checks.push(same(`arguments.${within}${name}`, textOf(found), textOf(expected)));
    }
  };
  await compare(file.bridge.arguments, "");
  if (unseen.length === 0) return checks;
  return [
    ...checks,
    notChecked("arguments", `the contract has no view function to read ${unseen.join(", ")}`),
  ];
}

async function checkGuard(
  { file, chains, allowances }: BridgeAccess,
  guard: NonNullable<Bridge["guard"]>,
  address: string,
): Promise<readonly DoctorCheck[]> {
  const { read } = chains.at(address);
  const reader = new GuardReader(address, (_method, params) =>
    read(...(params as Parameters<typeof read>)),
  );
  const [status, guardians, limits, required] = await Promise.all([
    reader.status(),
    reader.guardians(),
    reader.allowances(),
    reader.approvalsRequired(),
  ]);
  const checks = [
    same("guard.owner", status.owner, guard.owner),
    same("guard.delay", durationOf(status.delaySeconds), durationOf(guard.delay)),
    ...compareApprovals(file.bridge, required),
  ];
  if (status.isPaused)
    checks.push(check("guard", "warn", "it is paused", `see ${COMMAND} guard status`));

  for (const [name, account] of Object.entries<string>(guard.guardians)) {
    const key = `guard.guardians.${name}`;
    const found = guardians.find((one) => one.address === account);
    if (found?.isArmed === false)
      checks.push(check(key, "warn", `${account} can't pause`, "the owner must re-arm it"));
    else checks.push(same(key, found?.address, account));
  }
  const named = Object.values<string>(guard.guardians);
  for (const one of guardians)
    if (!named.includes(one.address))
      checks.push(check("guard.guardians", "fail", `the contract also has ${one.address}`));

  for (const planned of allowances) {
    const found = limits.find(({ asset }) => asset === planned.asset);
    const wordsOf = ({
      capacity,
      refillSeconds,
    }: Pick<PlannedAllowance, "capacity" | "refillSeconds">): string =>
      `${formatAmount(capacity, planned.unit)} in ${durationOf(refillSeconds)}`;
    checks.push(same(planned.key, found && wordsOf(found), wordsOf(planned)));
  }
  for (const { asset, capacity } of limits)
    if (capacity > 0n && !allowances.some((one) => one.asset === asset))
      checks.push(
        check("guard.allowances", "fail", `the contract also has an allowance for ${asset}`),
      );
  return checks;
}
