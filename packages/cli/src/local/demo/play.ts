import { ApiError, createNodeClient } from "@quorate/api";
import { parseNodeId, parseTxId, parseValue, type TxStatus, unwrap } from "@quorate/core";
import {
  type LocalCluster,
  type MisbehavingPeer,
  startMisbehavingPeer,
} from "@quorate/dev/cluster";
import { waitUntil } from "@quorate/dev/servers";
import { headIn, readText, Shard, txIdsOf } from "@quorate/ledger";
import { ledgerAt } from "@quorate/ledger/io";
import { paintStatus } from "../../client/render/transaction.ts";
import { follow } from "../../client/voting/vote.ts";
import { CliError, describeError } from "../../shell/failure.ts";
import type { Style } from "../../shell/terminal.ts";
import { collectEvidence, type Evidence, type Place, readTally } from "./evidence.ts";
import { deviations } from "./judge.ts";
import type { Scenario, Stage } from "./scenarios.ts";

export type ScenarioResult = Awaited<ReturnType<typeof play>>;

/** The servers, output functions and options that a scenario runs with. */
export interface Theatre extends Pick<Place, "servers" | "waitsFor" | "paidBefore"> {
  readonly signal: AbortSignal;
  readonly say: (text: string) => void;
  readonly style: Style;
  /** If true, a scenario ends only once its outcome is in the certified ledger. */
  readonly awaitsLedger?: boolean | undefined;
}

const ENDS = {
  CONFIRMED: "the settle window, the trustees' signatures and a final block",
  ABORTED_BYZANTINE: "the trustees to sign the abort",
};
const END_TIMEOUT_MS = 60_000;
const STEP_TIMEOUT_MS = 30_000;

/** Runs one scenario, and compares its outcome with the expected one. Rejects only on abort. */
export async function play(scenario: Scenario, starting: Promise<LocalCluster>, theatre: Theatre) {
  const { name, expected } = scenario;
  const txId = unwrap(parseTxId(scenario.txId ?? `${name}-tx`));
  let found: Evidence | undefined;
  /** The time from the first vote to the final status. */
  let latencyMs: number | null = null;
  let problems: readonly string[];
  try {
    const place = { ...theatre, cluster: await starting, txId };
    const [absent] = scenario.impostor ? scenario.absent : [];
    if (absent !== undefined) theatre.waitsFor(`a peer with ${absent}'s key to join`);
    const peer =
      absent === undefined
        ? null
        : await startMisbehavingPeer(place.cluster, unwrap(parseNodeId(absent)), theatre);
    try {
      latencyMs = await perform(scenario, place, peer);
      found = await collectEvidence(place, expected);
    } finally {
      await peer?.stop();
    }
    problems = deviations(expected, found);
  } catch (error) {
    theatre.signal.throwIfAborted();
    problems = [describeError(error)];
  }
  const { chain, tally, etcd = null, postgres = null } = found ?? {};
  return {
    name,
    txId,
    status: tally?.status ?? null,
    value: tally?.value ?? null,
    onChainValue: chain?.value ?? null,
    chainTxHash: chain?.txHash ?? null,
    banned: tally?.banned ?? [],
    violations: tally?.violations ?? [],
    votes: tally?.votes ?? {},
    latencyMs,
    etcd,
    postgres,
    deviations: problems,
    ok: problems.length === 0,
  };
}

/** @returns ms from the first vote to the final status */
async function perform(
  scenario: Scenario,
  place: Theatre & Place,
  peer: MisbehavingPeer | null,
): Promise<number> {
  const { cluster, txId, signal, style } = place;
  const zeroMs = performance.now();
  let status: TxStatus | undefined;
  let endMs = 0;
  const say = (text: string): void => {
    const seconds = ((performance.now() - zeroMs) / 1_000).toFixed(1);
    place.say(`  ${style.dim(`${seconds.padStart(5)} s`)}  ${text}`);
  };
  const nodeOf = (nodeId: string) => {
    const node = cluster.nodes.find((candidate) => candidate.nodeId === nodeId);
    if (node === undefined) throw new CliError(`the cluster has no node named ${nodeId}`);
    return node;
  };
  const until = (what: string, condition: () => boolean | Promise<boolean>) => {
    place.waitsFor(what);
    return waitUntil(condition, { timeoutMs: STEP_TIMEOUT_MS, what, signal });
  };
  const untilListed = (what: string, list: "voters" | "banned" | "violations", name: string) =>
    until(what, async () => (await readTally(place))[list].includes(name));
  const stage: Stage = {
    say,
    give: async (nodeId, name, value, replaces) => {
      place.waitsFor(`the value of ${nodeId}`);
      await createNodeClient(nodeOf(nodeId)).give(name, value, { replaces, signal });
      say(
        replaces === undefined
          ? `${nodeId} answers ${name} with ${value}`
          : `${nodeId} corrects its value from ${replaces} to ${value}`,
      );
    },
    held: async (name, dissenter) => {
      const others = cluster.nodes.filter((node) => node !== nodeOf(dissenter));
      await until(`the hold of ${name}`, async () => {
        const read = others.map((node) => createNodeClient(node).question(name, { signal }));
        const views = await Promise.all(read);
        return views.every((view) => view?.waitsFor?.kind === "hold");
      });
      say(`${name} is held, because the value of ${dissenter} differs. No node has voted`);
    },
    cast: async (nodeId, value) => {
      place.waitsFor(`the vote of ${nodeId}`);
      const outcome = await createNodeClient(nodeOf(nodeId))
        .vote(txId, value, { signal })
        .then(
          (receipt) => receipt.outcome,
          (error: unknown) => {
            if (!(error instanceof ApiError) || error.code === "UNREACHABLE") throw error;
            return error.code === "TX_ABORTED" ? "RECORDED, aborted" : `refused, ${error.code}`;
          },
        );
      say(`${nodeId} votes ${value}: ${outcome}`);
    },
    publish: async (nodeId, value, { tampered } = { tampered: false }) => {
      if (peer?.nodeId !== nodeId)
        throw new CliError(`no misbehaving peer has taken ${nodeId}'s place`);
      const peers = await peer.publish(txId, unwrap(parseValue(value)), { tampered });
      const what = tampered
        ? `publishes ${value} with an invalid signature`
        : `signs ${value} and publishes it`;
      say(`${nodeId} ${what} to ${peers} peers`);
    },
    reached: (wanted) => until(wanted, () => status === wanted),
    recorded: async (nodeId) => {
      await untilListed(`the vote of ${nodeId}`, "voters", nodeId);
      say(`the vote of ${nodeId} is recorded`);
    },
    banned: async (nodeId) => {
      await untilListed(`the ban of ${nodeId}`, "banned", nodeId);
      say(style.bad(`${nodeId} is banned`));
    },
  };

  if (peer !== null) say(`a peer with ${peer.nodeId}'s key has joined`);
  const over = new AbortController();
  const end = follow(createNodeClient(nodeOf("trustee-1")), txId, {
    timeoutMs: END_TIMEOUT_MS,
    onStatus: (tx) => {
      status = tx.status;
      endMs = performance.now();
      say(`${paintStatus(tx.status, style)}${tx.reason === null ? "" : ` (${tx.reason})`}`);
    },
    signal: AbortSignal.any([signal, over.signal]),
  });
  const acted = scenario.act(stage).then(() => place.waitsFor(ENDS[scenario.expected.status]));
  await Promise.all([acted, end]).finally(() => over.abort());
  // A missing vote becomes a violation only at the deadline, which may be after the final status.
  for (const type of scenario.expected.violations) {
    await untilListed(`the violation ${type}`, "violations", type);
    say(`violation recorded: ${style.bad(type)}`);
  }
  const lastEntry = scenario.expected.onChain === null ? "decisions" : "final";
  // A busy node may answer too late, so a failed read is just retried at the next poll.
  const isInLedger = () => isCertified(place, lastEntry).catch(() => false);
  if (place.awaitsLedger) await until("the ledger", isInLedger);
  // The voting scenarios begin with a vote, so for them `zeroMs` is the time of the first vote.
  return Math.round(endMs - zeroMs);
}

/** Whether the first trustee's certified ledger has an entry of this type for the id. */
async function isCertified({ cluster, txId }: Place, type: string): Promise<boolean> {
  const files = ledgerAt(cluster.nodes[0]?.url ?? "", { token: cluster.nodes[0]?.token });
  const head = headIn((await readText(files, "checkpoint")) ?? "");
  if (head === null) return false;
  for await (const { entry } of new Shard(files, head).entries(0))
    if (entry.claim.type === type && txIdsOf(entry.claim).includes(txId)) return true;
  return false;
}
