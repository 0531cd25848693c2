import {
  type Check,
  type Checked,
  type OperatorRequest,
  type Refusal,
  refuse,
  type Route,
  type SenderView,
  type SubmissionDetailView,
  type SubmissionPage,
  type SubmissionView,
  SUBMITTER_API,
  type SubmitterStatusView,
} from "@quorate/api";
import {
  certificateToJson,
  type EvmAddress,
  isoTime,
  parseTxId,
  scoreAt,
  type TxId,
} from "@quorate/core";
import {
  type AuditLog,
  type Chain,
  ChainError,
  type Clock,
  type FinalityMode,
  StoreError,
  type Submission,
  type SubmissionDetail,
  type SubmissionStore,
} from "@quorate/ports";
import { type Handler, type OpsServer, serve } from "@quorate/telemetry";

const { routes } = SUBMITTER_API;

/** The longest one read of PostgreSQL may take, in ms: a caller waits for the answer. */
const TIMEOUT_MS = 5_000;
/** The same where the answer is of use without that part: a node waits for 4 s. */
const PART_TIMEOUT_MS = 2_000;
/** Nonces without a slot that an answer names; whoever has more has other worries. */
const GAPS_SHOWN_MAX = 20;

export interface SubmitterApiContext {
  readonly clusterId: string;
  readonly version: string;
  readonly schema: string;
  readonly address: EvmAddress;
  readonly finality: FinalityMode;
  readonly submissions: Pick<
    SubmissionStore,
    | "list"
    | "detail"
    | "get"
    | "certificateOf"
    | "release"
    | "senderState"
    | "freeze"
    | "unfreeze"
    | "lowerNonce"
    | "gaps"
    | "liveSlots"
    | "counts"
  >;
  readonly chain: Pick<
    Chain,
    "chainId" | "contractAddress" | "transactionCount" | "nonceFloor" | "finalizedHead"
  >;
  readonly history: Pick<AuditLog, "reputations">;
  readonly clock: Clock;
  readonly service: {
    readonly leading: boolean;
    readonly projectedRevision: bigint | null;
    checks(): readonly Check[];
  };
}

/** The submitter's HTTP API. PostgreSQL and the chain tell and do all of it, so a standby answers as the leader does. */
export function addSubmitterRoutes(app: OpsServer["app"], context: SubmitterApiContext): void {
  const add = <R extends Route>(route: R, handle: Handler<R>): void =>
    serve(app, route, async (request, reply) => {
      try {
        return await handle(request, reply);
      } catch (error) {
        return postgresRefusal(error);
      }
    });
  add(routes.status, () => statusOf(context));
  add(routes.reputations, () => reputationsOf(context));
  add(routes.submissions, ({ query }) => list(context, query));
  add(routes.submission, ({ params }) => withTxId(params, (txId) => show(context, txId)));
  add(routes.certificate, ({ params }) => withTxId(params, (txId) => certificate(context, txId)));
  add(routes.retry, ({ params, body }) => withTxId(params, (txId) => retry(context, txId, body)));
  add(routes.sender, () => senderJson(context));
  add(routes.freeze, ({ body }) => freeze(context, body));
  add(routes.unfreeze, ({ body }) => unfreeze(context, body));
  add(routes.lowerNonce, ({ body }) => lowerNonce(context, body));
}

async function withTxId<T>(params: { readonly txId: string }, handle: (txId: TxId) => Promise<T>) {
  const txId = parseTxId(params.txId);
  return txId.ok ? handle(txId.value) : refuse("TX_ID_INVALID", { why: txId.error.message });
}

const within = (timeoutMs = TIMEOUT_MS): { readonly signal: AbortSignal } => ({
  signal: AbortSignal.timeout(timeoutMs),
});

/** What PostgreSQL's failure means to a caller; a bug goes on and is logged. */
function postgresRefusal(error: unknown): Refusal {
  if (error instanceof StoreError) return refuse(`POSTGRES_${error.code}`, { why: error.message });
  if (isTimeout(error))
    return refuse("POSTGRES_TIMEOUT", { why: "PostgreSQL did not answer in time" });
  throw error;
}

async function statusOf(context: SubmitterApiContext): Promise<SubmitterStatusView> {
  const { clusterId, version, address, chain, schema, submissions, service } = context;
  return {
    clusterId,
    version,
    leading: service.leading,
    address,
    chainId: chain.chainId,
    contractAddress: chain.contractAddress,
    schema,
    // The checks say why there are none. Without PostgreSQL this answer is what a person needs most.
    counts: await submissions.counts(within(PART_TIMEOUT_MS)).catch(nullWhenAway),
    projectorRevision: service.projectedRevision?.toString() ?? null,
    checks: service.checks(),
  };
}

function nullWhenAway(error: unknown): null {
  if (error instanceof StoreError || isTimeout(error)) return null;
  throw error;
}

function isTimeout(error: unknown): boolean {
  return error instanceof Error && error.name === "TimeoutError";
}

async function reputationsOf({ history, clock }: SubmitterApiContext) {
  const rows = await history.reputations(within());
  const reputations = rows.map((row) => ({
    peerId: row.peerId,
    nodeId: row.nodeId,
    score: scoreAt(row.state, clock.nowMs()),
    totalVotes: row.totalVotes,
    violations: row.violationsCount,
    lastSeenAt: isoTime(row.lastSeenMs),
  }));
  return { reputations };
}

async function list(
  { submissions }: SubmitterApiContext,
  { state, after, limit }: Checked<typeof routes.submissions>["query"],
): Promise<SubmissionPage> {
  const page = { ...(state === undefined ? {} : { states: state }), after: after ?? null, limit };
  const found = await submissions.list(page, within());
  return { submissions: found.submissions.map(submissionJson), next: found.next };
}

async function show({ submissions }: SubmitterApiContext, txId: TxId) {
  const detail = await submissions.detail(txId, within());
  return detail === null ? refuse("NEVER_QUEUED", { txId }) : detailJson(detail);
}

async function certificate({ submissions }: SubmitterApiContext, txId: TxId) {
  const found = await submissions.certificateOf(txId, within());
  return found === null ? refuse("NOT_CERTIFIED", { txId }) : certificateToJson(found);
}

async function retry(
  { submissions }: SubmitterApiContext,
  txId: TxId,
  { operator, reason }: OperatorRequest,
) {
  const outcome = await submissions.release(txId, operator, reason, within());
  if (outcome === "released") return { txId, outcome, by: operator, reason };
  if (outcome === "unknown") return refuse("NEVER_QUEUED", { txId });
  const found = await submissions.get(txId, within());
  const state = found === null ? "gone" : found.archivedAtMs === null ? found.state : "archived";
  return refuse("NOT_QUARANTINED", { txId, state });
}

async function freeze(context: SubmitterApiContext, { operator, reason }: OperatorRequest) {
  const frozen = `by ${operator}: ${reason}`;
  if (!(await context.submissions.freeze(senderOf(context), frozen, within())))
    return unknownSender(context);
  return senderJson(context);
}

async function unfreeze(context: SubmitterApiContext, { operator, reason }: OperatorRequest) {
  const by = `${operator}: ${reason}`;
  if (!(await context.submissions.unfreeze(senderOf(context), by, within())))
    return unknownSender(context);
  return senderJson(context);
}

/** Only when endpoints agree that what lies between was never used. */
async function lowerNonce(context: SubmitterApiContext, { operator, reason }: OperatorRequest) {
  const { submissions, chain, address } = context;
  const before = await submissions.senderState(senderOf(context), within());
  if (before === null) return unknownSender(context);
  let used: bigint;
  let known: bigint;
  try {
    [used, known] = await Promise.all([
      chain.transactionCount(address, "latest", { ...within(), agreed: true }),
      chain.nonceFloor(address, within()),
    ]);
  } catch (error) {
    return refuse("CHAIN_UNSURE", { why: chainProblemOf(error) });
  }
  const floor = used > known ? used : known;
  const by = `${operator}: ${reason}`;
  const next = await submissions.lowerNonce(senderOf(context), floor, by, within());
  if (next === null) return refuse("NOT_FROZEN");
  if (next === before.nextNonce) return refuse("NONCE_USED", { next, floor });
  return senderJson(context);
}

function unknownSender({ address, chain }: SubmitterApiContext): Refusal {
  return refuse("SENDER_UNKNOWN", { address, chainId: chain.chainId });
}

function senderOf({ address, chain }: SubmitterApiContext) {
  return { chainId: chain.chainId, address };
}

/** What PostgreSQL says of the sender, next to what the chain says; the chain's part is null where it does not answer. */
async function senderJson(context: SubmitterApiContext): Promise<SenderView> {
  const { submissions, chain, service, address } = context;
  const sender = senderOf(context);
  const state = await submissions.senderState(sender, within());
  const [onChain, counts] = await Promise.all([chainSide(context), submissions.counts(within())]);
  const frozen = state?.frozen ?? null;
  const live = state === null ? [] : await submissions.liveSlots(sender, within());
  const from = onChain.latest ?? live[0]?.nonce ?? state?.nextNonce ?? 0n;
  const gaps = state === null ? [] : await submissions.gaps(sender, from, GAPS_SHOWN_MAX, within());
  return {
    chainId: chain.chainId,
    address,
    contractAddress: chain.contractAddress,
    leading: service.leading,
    known: state !== null,
    leaderEpoch: state?.leaderEpoch.toString() ?? null,
    nextNonce: state?.nextNonce.toString() ?? null,
    frozen: frozen === null ? null : { reason: frozen.reason, since: isoTime(frozen.sinceMs) },
    liveNonces: live.map(({ nonce }) => nonce.toString()),
    gaps: gaps.map(String),
    counts,
    chain: {
      latestNonce: onChain.latest?.toString() ?? null,
      pendingNonce: onChain.pending?.toString() ?? null,
      finalizedBlock: onChain.finalizedBlock?.toString() ?? null,
      problem: onChain.problem,
    },
  };
}

async function chainSide({ chain, address, finality }: SubmitterApiContext) {
  try {
    const [latest, pending, finalized] = await Promise.all([
      chain.transactionCount(address, "latest", within(PART_TIMEOUT_MS)),
      chain.nonceFloor(address, within(PART_TIMEOUT_MS)),
      chain.finalizedHead(finality, within(PART_TIMEOUT_MS)),
    ]);
    return { latest, pending, finalizedBlock: finalized?.number ?? null, problem: null };
  } catch (error) {
    return { latest: null, pending: null, finalizedBlock: null, problem: chainProblemOf(error) };
  }
}

/** Why the chain did not answer. Throws what is a bug. */
function chainProblemOf(error: unknown): string {
  if (error instanceof ChainError) return error.message;
  if (error instanceof Error && error.name === "TimeoutError")
    return "no endpoint answered in time";
  throw error;
}

function submissionJson(submission: Submission): SubmissionView {
  const { txId, key, value, state, epoch, decisionRevision, nonce, txHash, blockNumber } =
    submission;
  return {
    txId,
    key,
    value: value.toString(),
    state,
    epoch,
    decisionRevision: decisionRevision.toString(),
    nonce: nonce?.toString() ?? null,
    txHash,
    blockNumber: blockNumber?.toString() ?? null,
    tries: submission.tries,
    reason: submission.reason,
    queuedAt: isoTime(submission.queuedAtMs),
    finalizedAt: timeOrNull(submission.finalizedAtMs),
    confirmedAt: timeOrNull(submission.confirmedAtMs),
    archivedAt: timeOrNull(submission.archivedAtMs),
  };
}

function detailJson({ submission, slots, history }: SubmissionDetail): SubmissionDetailView {
  return {
    ...submissionJson(submission),
    slots: slots.map((slot) => ({
      nonce: slot.nonce.toString(),
      state: slot.state,
      gasLimit: slot.gasLimit.toString(),
      results: slot.items.length,
      included:
        slot.included === null
          ? null
          : { ...slot.included, blockNumber: slot.included.blockNumber.toString() },
      attempts: slot.attempts.map((attempt) => ({
        hash: attempt.hash,
        kind: attempt.kind,
        maxFeePerGasWei: attempt.maxFeePerGasWei.toString(),
        maxPriorityFeePerGasWei: attempt.maxPriorityFeePerGasWei.toString(),
        createdAt: isoTime(attempt.createdAtMs),
        sentCount: attempt.sentCount,
      })),
    })),
    history: history.map(({ nonce, from, to, leaderEpoch, blockNumber, reason, atMs }) => ({
      nonce: nonce.toString(),
      from,
      to,
      leaderEpoch: leaderEpoch.toString(),
      blockNumber: blockNumber?.toString() ?? null,
      reason,
      at: isoTime(atMs),
    })),
  };
}

function timeOrNull(ms: number | null): string | null {
  return ms === null ? null : isoTime(ms);
}
