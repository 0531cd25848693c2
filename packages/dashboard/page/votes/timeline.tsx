import type { EvidenceSummary, SubmissionDetailView, TransactionView } from "@quorate/api";
import { valueInFull } from "@quorate/api/internal";
import { clockTime, words } from "../shared/format.ts";
import { Prose } from "../shared/parts.tsx";

interface Sources {
  readonly tx: TransactionView | null;
  readonly evidence: readonly EvidenceSummary[];
  readonly way: SubmissionDetailView | null;
}

interface Moment {
  readonly at: string;
  readonly what: string;
}

/** Everything that has happened to an id, oldest first. */
export function Timeline(sources: Sources) {
  const moments = momentsOf(sources);
  if (moments.length === 0) return null;
  return (
    <>
      <h3>Timeline</h3>
      <ol class="timeline">
        {moments.map(({ at, what }, index) => (
          <li key={index}><time dateTime={at}>{clockTime(at)}</time> <Prose text={what} /></li>
        ))}
      </ol>
    </>
  );
}

function moment(at: string | null | undefined, what: string): readonly Moment[] {
  return typeof at === "string" ? [{ at, what }] : [];
}

function momentsOf({ tx, evidence, way }: Sources): readonly Moment[] {
  const moments: Moment[] = [
    ...moment(tx?.openedAt, "opened"),
    ...(tx?.votes ?? []).map((v) => ({ at: v.issuedAt, what: `${v.nodeId} voted ${valueInFull(v.value)}` })),
    ...evidence.map((e) => ({
      at: e.detectedAt,
      what: `${words(e.type)} by ${e.nodeId ?? e.peerId} recorded`,
    })),
    ...(way === null ? [] : [{ at: way.queuedAt, what: "queued for the chain" }]),
    ...(way?.history ?? []).map((h) => ({ at: h.at, what: `nonce ${h.nonce}: ${words(h.to)}` })),
    ...moment(way?.confirmedAt, "its record is confirmed"),
  ];
  return moments.sort((a, b) => (a.at < b.at ? -1 : a.at > b.at ? 1 : 0));
}
