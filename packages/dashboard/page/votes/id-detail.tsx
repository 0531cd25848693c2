import type { EvidencePage, QuestionView, SubmissionDetailView, TransactionView } from "@quorate/api";
import { describeAbortFinality, reasonInWords, type SearchMatch, type SearchResult, valueInFull } from "@quorate/api/internal";
import { hashOf, linkToDetail } from "../shared/address.ts";
import { type ApiError, pathWith, segmentOf } from "../shared/api.ts";
import { ChainTransaction, Copyable } from "../shared/copyable.tsx";
import { Dialog } from "../shared/dialog.tsx";
import { clockTime, words } from "../shared/format.ts";
import { QuestionLink } from "../shared/id-link.tsx";
import { Failure, Progress } from "../shared/lists.tsx";
import { guardsOf, outcomeOf } from "../shared/meaning.ts";
import { Badge, type Fact, Facts, Outcome } from "../shared/parts.tsx";
import type { State } from "../shared/state.ts";
import { usePolled } from "../shared/use-polled.ts";
import { Voters } from "../shared/voters.tsx";
import { Timeline } from "./timeline.tsx";

/** The dialog of one id, from its votes to its place on the chain. */
export function IdDetail({ txId, state }: { txId: string; state: State }) {
  const segment = segmentOf(txId);
  const polled = usePolled<TransactionView>(`/v1/transactions/${segment}`);
  const tx = polled.answer;
  const isArchived = polled.failure?.code === "TX_ARCHIVED";
  const isKnown = tx !== null || isArchived;
  // The search knows the id's key, and its outcome also after the tally has dropped the id.
  const found = usePolled<SearchResult>(isKnown ? pathWith("/v1/search", { text: txId, limit: 1 }) : null);
  const match = found.answer?.matches.find((one) => one.txId === txId);
  const evidence = usePolled<EvidencePage>(isKnown ? pathWith("/v1/evidence", { tx: txId }) : null);
  const way = usePolled<SubmissionDetailView>(isKnown && state.submitter ? `/v1/submitter/submissions/${segment}` : null).answer;
  const name = /^(.+):\d+$/.exec(txId)?.[1];
  const question = usePolled<QuestionView>(name === undefined ? null : `/v1/questions/${segmentOf(name)}`).answer;

  const facts: Fact[] = [
    ...(tx === null ? [] : factsOfTally(tx, state)),
    ...(isArchived && match ? factsOfArchive(txId, match, state) : []),
    ...(isKnown ? factsOfChain(tx?.chain ?? match?.chain ?? way, state) : []),
    ...(match ? [["Key", <Copyable text={match.key} />] as const] : []),
    ...(question ? [["Question", <QuestionLink name={question.name} />] as const] : []),
  ];
  return (
    <Dialog title={txId}>
      {isUnknown(polled.failure) ? <UnknownId txId={txId} failure={polled.failure} /> : !isArchived && <Progress polled={polled} what="this id" />}
      <Facts facts={facts} />
      {isArchived && <p class="note">{polled.failure?.message}. Its votes are in the ledger.</p>}
      {tx && <><h3>Votes</h3><Voters tx={tx} /></>}
      <Failure failure={evidence.failure} what="its evidence" />
      {evidence.answer && <Evidence page={evidence.answer} />}
      <Timeline tx={tx} evidence={evidence.answer?.evidence ?? []} way={way} />
    </Dialog>
  );
}

const isUnknown = (failure: ApiError | null): failure is ApiError =>
  failure?.code === "TX_UNKNOWN" || failure?.status === 400 || failure?.status === 414;

function UnknownId({ txId, failure }: { txId: string; failure: ApiError }) {
  return (
    <p class="empty" role="status">
      {failure.code === "TX_UNKNOWN" ? "No trustee has voted on this id. Its first vote would appear here." : `This is not an id: ${failure.message}.`}{" "}
      <a href={hashOf({ view: "search", text: txId })}>Search for this text</a>
    </p>
  );
}

function factsOfTally(tx: TransactionView, { status }: State): Fact[] {
  const guards = guardsOf(status);
  const { reason } = outcomeOf(tx, guards);
  const isLone = tx.status === "COLLECTING" && tx.deadlineAt === null;
  return [
    ["Status", <><Outcome tx={tx} guards={guards} /> {reason}</>],
    ...(tx.awaited ? [["Awaited", tx.awaited.join(", ") || "–"] as const] : []),
    ["Final", finalityOf(tx)],
    ["Deadline", isLone ? "none yet: it waits for more votes" : clockTime(tx.deadlineAt)],
    ["Value", tx.value === null ? "–" : <Copyable text={valueInFull(tx.value)} />],
    ["Epoch", `${tx.epoch ?? "–"}`],
  ];
}

function factsOfArchive(txId: string, { status, value, reason }: SearchMatch, state: State): Fact[] {
  if (status === null) return [];
  const outcome = <Outcome tx={{ txId, status, value, reason }} guards={guardsOf(state.status)} />;
  return [
    ["Status", <>{outcome} {reason && reasonInWords(reason)}</>],
    ["Value", value === null ? "–" : <Copyable text={valueInFull(value)} />],
  ];
}

function factsOfChain(place: { txHash: string | null; blockNumber: string | null } | null, { explorerUrl }: State): Fact[] {
  if (!place?.txHash) return [];
  return [
    ["On chain", place.blockNumber === null ? "sent, and not in a block yet" : `in block ${place.blockNumber}`],
    ["Transaction", <ChainTransaction hash={place.txHash} explorerUrl={explorerUrl} />],
  ];
}

function finalityOf(tx: TransactionView): string {
  const { final, status } = tx;
  if (status === "ABORTED_BYZANTINE") return describeAbortFinality(tx, clockTime);
  if (final) return "yes";
  if (tx.lost !== undefined) return tx.lost === "dropped" ? "never" : "not any more";
  return status === "CONFIRMED" ? "in a final block, but no second endpoint has verified that" : "not yet";
}

function Evidence({ page }: { page: EvidencePage }) {
  if (page.evidence.length === 0) return null;
  return (
    <>
      <h3>Evidence</h3>
      <ul class="conditions">
        {page.evidence.map((found) => (
          <li key={found.id}>
            <Badge tone={found.grade === "PROOF" ? "bad" : "warn"}>{words(found.type)}</Badge> by {found.nodeId ?? found.peerId}{" "}
            <a class="button" href={linkToDetail("evidence", found.id)}>Show</a>
          </li>
        ))}
      </ul>
      {page.next !== null && <p class="note">There may be more: <code>quorate evidence list</code> has all.</p>}
    </>
  );
}
