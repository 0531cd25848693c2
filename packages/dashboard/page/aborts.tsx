import { describeAbortFinality, describeAborts, type RecentAborts, reasonInWords } from "@quorate/api/internal";
import { useState } from "preact/hooks";
import { clockTime, short } from "./format.ts";
import { Badge, Section, Table } from "./parts.tsx";

/** How many aborts are shown at first, so that the votes stay near the top of the page. */
const FIRST_MAX = 5;

/** Lists the recent aborts, which soon leave the list of votes in a busy cluster. */
export function Aborts({ aborts, onOpen }: { aborts: RecentAborts | undefined; onOpen: (txId: string) => void }) {
  const [isExpanded, setExpanded] = useState(false);
  if (aborts === undefined || aborts.count === 0) return null;
  const rows = isExpanded ? aborts.newest : aborts.newest.slice(0, FIRST_MAX);
  return (
    <Section id="aborts" title="Aborted ids" aside={describeAborts(aborts)}>
      <Table
        kind="cards"
        rows={rows}
        attributesOf={({ txId }) => ({ key: txId, "data-abort": txId })}
        columns={{
          Transaction: ({ txId }) => (
            <button type="button" class="link" title={txId} onClick={() => onOpen(txId)}>{short(txId, 14)}</button>
          ),
          Cause: ({ reason }) => (reason === null ? "–" : reasonInWords(reason)),
          Final: (abort) => (abort.final ? <Badge tone="good">final</Badge> : describeAbortFinality(abort, clockTime)),
          Opened: ({ openedAt }) => clockTime(openedAt),
        }}
      />
      {rows.length < aborts.newest.length && (
        <button type="button" onClick={() => setExpanded(true)}>Show the newest {aborts.newest.length}</button>
      )}
      <p class="note">Retry under a new id only once the abort is final, or both ids could be recorded.</p>
    </Section>
  );
}
