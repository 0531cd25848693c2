import {
  type BanView,
  type Checked,
  type EvidenceDetail,
  type EvidencePage,
  type EvidenceSummary,
  NODE_API,
  Refusal,
  refuse,
} from "@quorate/api";
import {
  evidenceIdText,
  evidenceTxId,
  isoTime,
  isUpgraded,
  LIMITS,
  type PeerId,
  parsePeerId,
  parseTxId,
  type TxId,
  unwrap,
  utf8,
  type Verify,
  VIOLATION_TYPES,
  verifyEvidenceFile,
} from "@quorate/core";
import {
  type BanEntry,
  type Clock,
  type ClusterConfig,
  type StandaloneViolation,
  StoreError,
  type TallyStore,
  type VoteSigner,
} from "@quorate/core/ports";
import { type ExportDependencies, exportEvidence } from "@quorate/engine";
import type { OldIdList } from "@quorate/legacy/old-ids";
import { type OpsServer, serve } from "@quorate/platform/http";
import { FIRST_RETIRED, isAmongRetired, retiredSilences } from "./retired-silences.ts";
import { inTime, storeRefusal } from "./store-reads.ts";
import { evidenceInHistory, type SubmitterLink, silenceInHistory } from "./submitter-routes.ts";
import type { StatusContext } from "./views.ts";

const { routes } = NODE_API;

type Query = Checked<typeof routes.evidence>["query"];
type Violation = StandaloneViolation["violation"];

/**
 * Maximum violations scanned for one response when filtering by trustee. That takes a few dozen
 * etcd reads.
 */
const SCANNED_MAX = 10_000;
/** The page size for reading violations when filtering by trustee. */
const FILTERED_PAGE = 500;

export interface EvidenceContext {
  /**
   * The list of ids and bans from before a migration. Only a cluster that was migrated from the
   * release before charters has such a list.
   */
  readonly oldIds?: () => OldIdList | undefined;
  readonly store: Pick<TallyStore, "listViolations" | "readViolations" | "read" | "readBans">;
  /**
   * The node's verified charters and bans. The store's are not used, because anyone with write
   * access to it could make genuine evidence look forged.
   */
  readonly node: {
    readonly config: Pick<ClusterConfig, "set" | "signed" | "dataVersion">;
    readonly view: { readonly banRecords: ReadonlyMap<PeerId, BanEntry> };
  };
  /** The peer id of this node, which signs the exported evidence. */
  readonly peerId: PeerId;
  readonly signer: VoteSigner;
  readonly verify: Verify;
  readonly clock: Clock;
  /**
   * This node's copy of the ledger, if it keeps one. The ledger still has the votes that were
   * archived from the tally.
   */
  readonly ledger?: ExportDependencies["ledger"];
  /** The link to the submitter, which serves the violations in its history. */
  readonly submitter?: SubmitterLink;
  /** The status of the BFT log. Absent in etcd mode. */
  readonly logStatus?: StatusContext["logStatus"];
}

/** `GET /v1/bans`, `/v1/evidence` (list), `/v1/evidence/{tx}/{peer}/{type}` (one) and `…/file` (the signed export). */
export function addEvidenceRoutes(app: OpsServer["app"], context: EvidenceContext): void {
  serve(app, routes.bans, () => listBans(context));
  const list = ({ source, ...query }: Query) =>
    source === undefined && query.group === undefined
      ? listedWithRetired(context, query)
      : evidenceInHistory(context.submitter, query);
  serve(app, routes.evidence, ({ query }) => list(query), listRefusal);
  serve(app, routes.evidenceOf, ({ params }) => withOne(context, params, told), storeRefusal);
  serve(app, routes.evidenceFile, ({ params }) => withOne(context, params, fileOf), storeRefusal);
}

function listBans({ node, oldIds }: EvidenceContext): { readonly bans: BanView[] } {
  return { bans: [...node.view.banRecords.values()].map(banJson).concat(oldBans(oldIds?.())) };
}

/** The bans from before a migration. Their evidence is in the migration's history file. */
function oldBans(list: OldIdList | undefined): readonly BanView[] {
  return (list?.header.bans ?? []).map(({ peerId, nodeId, reason, bannedAtMs }) => ({
    peerId,
    nodeId,
    reason,
    grade: "PROOF",
    bannedAt: isoTime(bannedAtMs),
    evidenceId: null,
  }));
}

function banJson({ peerId, nodeId, reason, grade, bannedAtMs, evidence }: BanEntry): BanView {
  const txId = evidenceTxId(evidence);
  const evidenceId = txId === null ? null : evidenceIdText({ txId, peerId, type: reason });
  return { peerId, nodeId, reason, grade, bannedAt: isoTime(bannedAtMs), evidenceId };
}

/**
 * Maps a store error to a refusal. The store reports REFUSED for a page cursor that it never
 * issued.
 */
function listRefusal(error: unknown): Refusal {
  const isRefused = error instanceof StoreError && error.code === "REFUSED";
  return isRefused ? refuse("QUERY_INVALID", { why: error.message }) : storeRefusal(error);
}

/** Describes one violation, with what its evidence proves, or why the evidence is invalid. */
async function told(context: EvidenceContext, violation: Violation): Promise<EvidenceDetail> {
  const file = await exported(context, violation);
  const verdict = file.ok ? verifyEvidenceFile(utf8(file.value), context.verify) : file;
  return {
    ...summaryOf(violation),
    finding: verdict.ok ? verdict.value.finding : null,
    problem: verdict.ok ? null : verdict.error,
    rule: verdict.ok ? verdict.value.rule : null,
    trusteeSets: verdict.ok ? verdict.value.sets : [],
    evidence: violation.evidence,
  };
}

/**
 * The link to the submitter, whose PostgreSQL history keeps the missed-vote violations ("silences")
 * that were deleted from etcd. Null if this cluster deletes none, or no submitter is configured.
 */
function keeperOfRetired({ node, submitter, logStatus }: EvidenceContext): SubmitterLink | null {
  const doSilencesLeave = logStatus === undefined && isUpgraded(node.config);
  return doSilencesLeave && submitter !== undefined && submitter.url !== null ? submitter : null;
}

/**
 * Lists the tally's violations, followed by the missed-vote violations that remain only in the
 * submitter's history.
 */
async function listedWithRetired(
  context: EvidenceContext,
  query: Query,
): Promise<EvidencePage | Refusal> {
  const { after, limit, tx } = query;
  const keeper = keeperOfRetired(context);
  if (keeper === null) return listed(context, query);
  if (isAmongRetired(after)) return retiredSilences(keeper, context.store, { ...query, after });
  const own = await listed(context, query);
  if (own.next !== null) return own;
  // A query for one id is not paged, so its limit is the most violations that an id can have.
  const room =
    tx === undefined ? limit - own.evidence.length : LIMITS.trusteesMax * VIOLATION_TYPES.length;
  if (room <= 0) return { ...own, next: FIRST_RETIRED };
  const rest = { ...query, after: FIRST_RETIRED, limit: room };
  const retired = await retiredSilences(keeper, context.store, rest);
  // If the submitter is down, still return the tally's violations, which matter most during an
  // incident.
  if (retired instanceof Refusal) return { ...own, lacking: retired.body.error.message };
  return { evidence: [...own.evidence, ...retired.evidence], next: retired.next };
}

/**
 * Lists one id's violations, or a page of all violations. A page may be short or empty, and a
 * filtered page may exceed `limit`. Only `next: null` marks the end.
 */
async function listed(
  { store }: EvidenceContext,
  { after, limit, tx, node }: Query,
): Promise<EvidencePage> {
  const wanted = (v: Violation): boolean =>
    node === undefined || v.nodeId === node || v.peerId === node;
  if (tx !== undefined) {
    const violations = await store.readViolations(unwrap(parseTxId(tx)), inTime());
    return { evidence: violations.filter(wanted).map(summaryOf), next: null };
  }
  // All pages share one deadline. A filter discards most of each page, so filtered reads use larger
  // pages to save round trips.
  const deadline = inTime();
  const found: Violation[] = [];
  let next = after ?? null;
  let scanned = 0;
  do {
    const wish = node === undefined ? limit - found.length : Math.max(limit, FILTERED_PAGE);
    const page = await store.listViolations({ after: next, limit: wish }, deadline);
    found.push(...page.violations.filter(wanted));
    scanned += Math.max(1, page.violations.length);
    next = page.next;
  } while (next !== null && found.length < limit && scanned < SCANNED_MAX);
  return { evidence: found.map(summaryOf), next };
}

function summaryOf(violation: Violation): EvidenceSummary {
  const { txId, peerId, nodeId, type, grade, detectedAtMs } = violation;
  const id = evidenceIdText(violation);
  return { id, txId, peerId, nodeId, type, grade, detectedAt: isoTime(detectedAtMs) };
}

/** Looks up the violation that the request's path names, and passes it to `answer`. */
async function withOne<T>(
  context: EvidenceContext,
  { tx, peer, type }: Checked<typeof routes.evidenceOf>["params"],
  answer: (context: EvidenceContext, violation: Violation) => Promise<T>,
): Promise<T | Refusal> {
  const txId = unwrap(parseTxId(tx));
  const violations = await context.store.readViolations(txId, inTime());
  const violation =
    violations.find((v) => v.peerId === peer && v.type === type) ??
    (type === "SILENT_FAILURE" ? await findRetiredSilence(context, txId, peer) : null);
  if (violation === null) return refuse("EVIDENCE_UNKNOWN", { id: `${tx}/${peer}/${type}` });
  return violation instanceof Refusal ? violation : answer(context, violation);
}

async function findRetiredSilence(context: EvidenceContext, txId: TxId, peer: string) {
  const keeper = keeperOfRetired(context);
  const peerId = parsePeerId(peer);
  return keeper !== null && peerId.ok ? silenceInHistory(keeper, txId, peerId.value) : null;
}

async function fileOf(context: EvidenceContext, violation: Violation): Promise<string | Refusal> {
  const file = await exported(context, violation);
  if (file.ok) return file.value;
  return refuse("EVIDENCE_UNPROVEN", { id: evidenceIdText(violation), why: file.error });
}

function exported(context: EvidenceContext, violation: Violation) {
  const { node, clock } = context;
  const yieldTurn = (): Promise<void> => clock.sleep(0);
  const dependencies = { ...context, config: node.config, nowMs: clock.nowMs(), yieldTurn };
  return exportEvidence(violation, dependencies, inTime());
}
