import { abortsBindPrevious, attemptOf, type Charter } from "@quorate/core";
import { type OpenTransaction, StoreError } from "@quorate/core/ports";
import { isIndexFilled, pagesOf } from "@quorate/engine";
import { sizeOf } from "../../client/render/charter.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { table } from "../../shell/table.ts";
import type { Output } from "../../shell/terminal.ts";
import type { ClusterAccess } from "../access/cluster-access.ts";

// What a new charter means for the ids that are open, among them the attempts of questions.

/** Reading stops at this many open ids, because a backlog after an outage can have millions. */
const COUNTED_MAX = 1_000;
/** Maximum rows of the list, so that the proposal above it stays on the screen. */
const LISTED_MAX = 10;

/**
 * Lists the open ids, and says what the next charter means for them.
 * @returns the risk for which signing needs consent, or null
 */
export async function showOpenIds(
  next: Charter,
  out: Output,
  cluster: ClusterAccess,
): Promise<string | null> {
  const { set: current } = cluster.config;
  // A restart keeps keys and threshold, and no id can end while the log is halted.
  const isHarmless = abortsBindPrevious(next, current) || next.restart !== undefined;
  const open = await readOpenIds(cluster).catch((error: unknown) => {
    // Charters can be signed as files, so a faulty store must not prevent that.
    if (!(error instanceof StoreError)) throw error;
    out.warn(`the open ids can't be listed: ${error.message}`);
    return null;
  });
  if (open === null) return isHarmless ? null : riskUnder(current);
  (out.json ? out.note : out.data)(describeOpenIds(open));
  const older = open.filter(({ record }) => record.epoch === current.epoch - 1);
  if (older.length > 0) out.warn(expiryWarning(older, next, cluster));
  if (isHarmless) return null;
  if (open.length === 0)
    out.note(
      `To end charter ${current.epoch} and that wait at once, run this when the new charter is in force: ${COMMAND} trustee renew`,
    );
  // A claimed result can't be aborted, so it is at no risk.
  return open.length < COUNTED_MAX && open.every(isClaimed) ? null : riskUnder(current);
}

function riskUnder(current: Charter): string {
  return `open ids keep their charter, so they still need ${sizeOf(current)} present trustees, with their present keys. If one of these ids is aborted, as by a timeout, its abort is not final for a day. A question waits that long for its next attempt, unless ${COMMAND} trustee renew ends charter ${current.epoch} earlier. To avoid this, sign when no id waits for votes`;
}

/** The ids that have neither an abort nor a confirmed result. */
async function readOpenIds({ store, config, log }: ClusterAccess): Promise<OpenTransaction[]> {
  const list = log !== undefined || isIndexFilled(config) ? "listOpen" : "listStored";
  const open: OpenTransaction[] = [];
  for await (const page of pagesOf(store, list, {})) {
    open.push(...page.filter(({ status }) => !["CONFIRMED", "ABORTED_BYZANTINE"].includes(status)));
    if (open.length >= COUNTED_MAX) break;
  }
  return open;
}

function describeOpenIds(open: readonly OpenTransaction[]): string {
  if (open.length === 0) return "\nno id is open\n";
  const attempts = open.filter(({ txId }) => attemptOf(txId) !== null).length;
  const least = open.length >= COUNTED_MAX ? "at least " : "";
  const rows = open
    .toSorted((a, b) => Number(isClaimed(a)) - Number(isClaimed(b)))
    .slice(0, LISTED_MAX)
    .map((one) => [one.txId, String(one.record.epoch), awaitedBy(one)]);
  return [
    `\nopen ids: ${least}${open.length}, of which attempts of questions: ${least}${attempts}`,
    table(["ID", "CHARTER", "WAITS FOR"], rows),
    ...(open.length > rows.length ? [`and ${least}${open.length - rows.length} more`] : []),
    "",
  ].join("\n");
}

const isClaimed = ({ status }: OpenTransaction): boolean => status === "SUBMITTED";

const isLone = ({ status, record }: OpenTransaction): boolean =>
  status === "COLLECTING" && record.deadlineAtMs === null;

function awaitedBy(open: OpenTransaction): string {
  if (isClaimed(open)) return "its result's delivery";
  if (open.status !== "COLLECTING") return "the end of its settle window";
  return isLone(open) ? "more votes, without a deadline" : "more votes, until its deadline";
}

/** For the ids of the previous charter, whose day of grace the next charter ends. */
function expiryWarning(
  older: readonly OpenTransaction[],
  next: Charter,
  { config, log }: ClusterAccess,
): string {
  const loneFate =
    log !== undefined && next.rules.version < 3
      ? "Those without a deadline accept no vote for up to a day"
      : "Those without a deadline can open again";
  return [
    `this change ends charter ${config.set.epoch - 1}, which has open ids: ${older.length}`,
    ...(older.some(isLone) ? [loneFate] : []),
    ...(older.every(isLone) ? [] : ["Those with a deadline or a result may never be recorded"]),
  ].join(". ");
}
