import {
  type ChangeTerms,
  type Charter,
  type CharterChange,
  changeRules,
  checkProposal,
  RULES_VERSION,
} from "@quorate/core";
import type { Output } from "../../shell/terminal.ts";
import type { ClusterAccess } from "../access/cluster-access.ts";
import { approveAction } from "../trustee/approval.ts";
import { PROPOSAL_DAYS, proposeAction } from "../trustee/charter-actions.ts";
import {
  isBlocking,
  leaveOut,
  type Process,
  processTable,
  readProcesses,
  refuseUnknownNames,
} from "../access/processes.ts";

export interface UpgradeRequest {
  readonly dryRun: true | undefined;
  readonly without: readonly string[];
}

/** What `cluster upgrade` has done about the rules version. */
export interface RulesReport {
  readonly outcome: "current" | "blocked" | "ready" | "proposed";
  readonly from: number;
  readonly to: number;
  readonly processes: readonly Process[];
  /** What `trustee rules --json` or `approve --json` would print. */
  readonly proposal?: unknown;
}

const raise = (current: Charter, terms: ChangeTerms): CharterChange =>
  changeRules(current, { version: RULES_VERSION }, terms);

/**
 * Proposes a charter with this release's rules version, once every process supports it. If that is
 * proposed already, it approves the proposal, so that a repeat adds no rival.
 */
export async function upgradeRules(
  { dryRun, without }: UpgradeRequest,
  out: Output,
  cluster: ClusterAccess,
): Promise<RulesReport> {
  const [from, to] = [cluster.config.set.rules.version, RULES_VERSION];
  const say = out.json ? (): void => {} : out.data;
  if (from === to) {
    say(`the rules have version ${to} already`);
    return { outcome: "current", from, to, processes: [] };
  }
  const found = await readProcesses(cluster, "rules", to);
  refuseUnknownNames(found, without);
  const processes = leaveOut(found, without);
  const blocking = processes.filter(isBlocking).map(({ name }) => name);
  if (blocking.length > 0) {
    const remedy = `start this release on ${blocking.join(", ")}, or leave a process out with --without NAME`;
    say(`${processTable(processes)}\n\nthe rules stay at version ${from}: ${remedy}`);
    return { outcome: "blocked", from, to, processes };
  }
  let proposal: unknown;
  // This command prints one JSON document, which includes that of the proposal.
  const answer: Output["answer"] = (document, text) => {
    proposal = document;
    if (text !== null) say(text);
  };
  const hash = dryRun ? undefined : await findRaise(cluster);
  if (hash !== undefined) await approveAction([hash], { without }, { ...out, answer }, cluster);
  else {
    const options = { validFor: PROPOSAL_DAYS, dryRun, without };
    await proposeAction(raise, options, { ...out, answer }, cluster);
  }
  return { outcome: dryRun ? "ready" : "proposed", from, to, processes, proposal };
}

/** The hash of an open proposal that raises the rules version and changes nothing else. */
async function findRaise({
  store,
  config,
  nowSeconds,
}: ClusterAccess): Promise<string | undefined> {
  const isRaise = (charter: Charter): boolean => {
    const own = raise(config.set, { validUntilSeconds: charter.validUntilSeconds });
    return own.ok && own.value.fingerprint === charter.fingerprint;
  };
  return (await store.readProposals())
    .map(({ charter }) => charter)
    .filter((charter) => checkProposal(charter, config.set, nowSeconds).ok && isRaise(charter))
    .map(({ fingerprint }) => fingerprint)
    .sort()[0];
}
