import type { TrusteeView } from "@quorate/api";
import { ago, clockTime, words } from "../shared/format.ts";
import { Badge, Bar, Section, Table } from "../shared/parts.tsx";
import { isBehind, type State } from "../shared/state.ts";

export function Trustees({ state }: { state: State }) {
  const { status, submitter, nowMs } = state;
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
          State: (trustee) => <TrusteeState trustee={trustee} isBehind={isBehind(state)} />,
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

function TrusteeState({ trustee, isBehind }: { trustee: TrusteeView; isBehind: boolean }) {
  if (trustee.banned) return <Badge tone="bad">banned: {words(trustee.banReason ?? "")}</Badge>;
  if (isBehind && !trustee.online) return <Badge tone="quiet">not known yet</Badge>;
  if (trustee.absence) return <Badge tone="warn">absent since {clockTime(trustee.absence.since)}</Badge>;
  return trustee.online ? <Badge tone="good">online</Badge> : <Badge tone="warn">offline</Badge>;
}
