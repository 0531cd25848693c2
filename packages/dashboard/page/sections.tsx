import type { SubmissionView, TransactionUpdate, TrusteeView } from "@quorate/api";
import { reasonInWords } from "@quorate/api/internal";
import { ago, clockTime, short, words } from "./format.ts";
import { balanceInWords, type Guard, outcomeOf, violationsOf, votesInWords, whyNoTransactions } from "./meaning.ts";
import { Badge, Bar, Checks, Facts, Outcome, Section, ShortValue, Status, Table } from "./parts.tsx";
import type { Ban, State, SubmitterView } from "./state.ts";

export function Trustees({ state }: { state: State }) {
  const { status, submitter, nowMs } = state;
  if (status === null) return null;
  const scores = new Map(submitter?.reputations.map((r) => [r.peerId, r]));
  // These columns need a submitter, because only its history has reputations and absence counts.
  const fromHistory = {
    Reputation: ({ peerId, banned }: TrusteeView) => {
      const score = scores.get(peerId)?.score ?? (banned ? 0 : null);
      if (score !== null) return <Bar share={score} label={score.toFixed(2)} />;
      return <span class="note">{scores.size === 0 ? "not known here" : "no history yet"}</span>;
    },
    Absences: ({ peerId }: TrusteeView) => `${scores.get(peerId)?.absences ?? "–"}`,
  };
  return (
    <Section id="trustees" title="Trustees" aside={`${status.threshold} of ${status.totalNodes} must agree`}>
      <Table
        kind="cards"
        rows={status.trustees}
        attributesOf={({ peerId, nodeId }) => ({ key: peerId, "data-trustee": nodeId })}
        columns={{
          Trustee: ({ nodeId, peerId }) => (
            <span title={peerId}>
              {nodeId}
              {nodeId === status.nodeId && <small> this node</small>}
            </span>
          ),
          State: (trustee) => <TrusteeState trustee={trustee} />,
          ...(status.order === "trustees" ? {} : fromHistory),
          Participation: ({ participation: { votes, transactions } }) =>
            transactions === 0 ? "–" : <Bar share={votes / transactions} label={`${votes}/${transactions}`} />,
          Version: ({ version }) => version ?? "–",
          "Up since": ({ upSince }) => clockTime(upSince),
          "Last vote": ({ lastVoteAt }) => ago(lastVoteAt, nowMs),
          Clock: ({ nodeId, clockOffsetMs }) => (nodeId === status.nodeId ? "–" : <ClockOffset offsetMs={clockOffsetMs} />),
        }}
      />
    </Section>
  );
}

/** Shows a trustee's clock offset, which is exact to half of a round trip. */
function ClockOffset({ offsetMs }: { offsetMs: number | null }) {
  if (offsetMs === null) return <span class="note">not known</span>;
  const seconds = `${Math.abs(offsetMs / 1_000).toFixed(2)} s`;
  const text = Math.abs(offsetMs) < 10 ? "same" : `${seconds} ${offsetMs < 0 ? "ahead" : "behind"}`;
  return Math.abs(offsetMs ?? 0) > 2_000 ? <Badge tone="warn">{text}</Badge> : <span>{text}</span>;
}

function TrusteeState({ trustee }: { trustee: TrusteeView }) {
  if (trustee.banned) return <Badge tone="bad">banned: {words(trustee.banReason ?? "")}</Badge>;
  if (trustee.absence) return <Badge tone="warn">absent since {clockTime(trustee.absence.since)}</Badge>;
  return trustee.online ? <Badge tone="good">online</Badge> : <Badge tone="warn">offline</Badge>;
}

export function Transactions(props: {
  transactions: readonly TransactionUpdate[];
  guards: readonly Guard[];
  totalNodes: number;
  isLoaded: boolean;
  filter: string;
  onFilter: (text: string) => void;
  onOpen: (txId: string) => void;
}) {
  const { transactions, guards, filter, onOpen } = props;
  return (
    <Section
      id="transactions"
      title="Votes"
      aside={
        <input
          id="filter"
          type="search"
          placeholder="Filter ( / )"
          aria-label="Filter by id, status or value"
          value={filter}
          onInput={(event) => props.onFilter(event.currentTarget.value)}
        />
      }
    >
      <Table
        kind="feed"
        rows={transactions}
        empty={whyNoTransactions(filter, props.isLoaded)}
        attributesOf={({ txId }) => ({
          key: txId,
          "data-tx": txId,
          onClick: () => onOpen(txId),
        })}
        columns={{
          Transaction: ({ txId }) => <button type="button" class="link" title={txId}>{short(txId, 14)}</button>,
          Status: (tx) => (
            <>
              <Outcome tx={tx} guards={guards} /> <small>{outcomeOf(tx, guards).reason}</small>
              {violationsOf(tx).map(({ text, isOffence }) => (
                <small key={text} class={`violation ${isOffence ? "bad" : ""}`}>{text}</small>
              ))}
            </>
          ),
          Value: ({ value }) => (value ? <ShortValue value={value} /> : "–"),
          Votes: (tx) => votesInWords(tx, props.totalNodes),
          Opened: ({ openedAt }) => clockTime(openedAt),
        }}
      />
    </Section>
  );
}

export function Bans({ bans, isBlind, onEvidence }: { bans: readonly Ban[]; isBlind: boolean; onEvidence: (id: string) => void }) {
  return (
    <Section id="bans" title="Bans" aside={bans.length === 0 ? "" : `${bans.length}`}>
      <Table
        kind="cards"
        rows={bans}
        empty={isBlind ? "Unknown while etcd is unreachable." : "No trustee is banned."}
        attributesOf={({ peerId, nodeId }) => ({ key: peerId, "data-ban": nodeId ?? peerId })}
        columns={{
          Who: ({ peerId, nodeId }) => <span title={peerId}>{nodeId ?? short(peerId)}</span>,
          Why: ({ reason }) => words(reason),
          Grade: ({ grade }) => <Badge tone={grade === "PROOF" ? "bad" : "warn"}>{words(grade)}</Badge>,
          When: ({ bannedAt }) => clockTime(bannedAt),
          Evidence: ({ evidenceId: id }) => (id ? <button type="button" onClick={() => onEvidence(id)}>Show</button> : "–"),
        }}
      />
    </Section>
  );
}

const ORDER = ["QUEUED", "CERTIFIED", "ASSIGNED", "INCLUDED", "FINALIZED", "ABORTED", "QUARANTINED"] as const;

export function Submitter({ view }: { view: SubmitterView }) {
  const { status, sender, problem } = view;
  if (status === null)
    return (
      <Section id="submitter" title="Submitter and chain">
        <p class="bad" role="alert">
          {problem ?? "The submitter does not answer."}
        </p>
      </Section>
    );
  const chain = sender?.chain;
  return (
    <Section
      id="submitter"
      title="Submitter and chain"
      aside={<Badge tone={status.leading ? "good" : "warn"}>{status.leading ? "leading" : "standby"}</Badge>}
    >
      {sender !== null && sender.frozen !== null && (
        <p class="bad" role="alert">
          Frozen since {clockTime(sender.frozen.since)}: {sender.frozen.reason}
        </p>
      )}
      {chain !== undefined && chain.problem !== null && (
        <p class="bad" role="alert">
          The chain: {chain.problem}
        </p>
      )}
      <ol class="states">
        {ORDER.map((state) => (
          <li key={state} class={state === "QUARANTINED" && (status.counts?.[state] ?? 0) > 0 ? "bad" : ""}>
            <strong>{status.counts?.[state] ?? "–"}</strong> {words(state)}
          </li>
        ))}
      </ol>
      <Facts
        facts={[
          ["Account", <code>{status.address}</code>],
          ["Balance", balanceInWords(status.balanceWei)],
          ["Contract", <code>{status.contractAddress}</code>],
          ["Chain", `${status.chainId}`],
          ["Next nonce", sender?.nextNonce ?? "–"],
          ["Chain's nonce", `${chain?.latestNonce ?? "–"} (pending ${chain?.pendingNonce ?? "–"})`],
          ["Live nonces", `${sender?.liveNonces.length ?? "–"}`],
          ["Gaps", sender === null ? "–" : sender.gaps.join(", ") || "none"],
          ["Final block", chain?.finalizedBlock ?? "–"],
          ["History at", `revision ${status.projectorRevision ?? "–"}`],
        ]}
      />
      <Checks checks={status.checks} />
    </Section>
  );
}

/**
 * Lists the newest submissions. The submitter's page shows this instead of the transaction feed,
 * which only nodes have.
 */
export function Submissions({ submissions, total }: { submissions: readonly SubmissionView[]; total: number }) {
  const aside = total > submissions.length ? `the ${submissions.length} newest of ${total}; quorate submissions list has all` : "";
  return (
    <Section id="submissions" title="Submissions" aside={aside}>
      <Table
        kind="feed"
        rows={submissions}
        empty="Nothing was decided yet."
        attributesOf={({ txId }) => ({ key: txId })}
        columns={{
          Transaction: ({ txId }) => <span title={txId}>{short(txId, 14)}</span>,
          State: ({ state, reason }) => (
            <>
              <Status code={state} /> <small>{reason && reasonInWords(reason)}</small>
            </>
          ),
          Value: ({ value }) => <ShortValue value={value} />,
          Nonce: ({ nonce }) => nonce ?? "–",
          Queued: ({ queuedAt }) => clockTime(queuedAt),
        }}
      />
    </Section>
  );
}
