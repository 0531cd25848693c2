import { describeAbortFinality, describeAborts, type RecentAborts, reasonInWords } from "@quorate/api/internal";
import { hashOf } from "../shared/address.ts";
import { clockTime } from "../shared/format.ts";
import { IdLink } from "../shared/id-link.tsx";
import { Badge, Section, Table } from "../shared/parts.tsx";

/** How many aborts are shown, so that the votes stay near the top of the page. */
const ROWS_MAX = 5;

/** Lists the newest aborts, which soon leave the list of votes in a busy cluster. */
export function Aborts({ aborts }: { aborts: RecentAborts }) {
  if (aborts.count === 0) return null;
  const rows = aborts.newest.slice(0, ROWS_MAX);
  return (
    <Section id="aborts" title="Aborted ids" aside={describeAborts(aborts)}>
      <Table
        kind="cards"
        rows={rows}
        attributesOf={({ txId }) => ({ key: txId, "data-abort": txId })}
        columns={{
          Id: ({ txId }) => <IdLink txId={txId} />,
          Cause: ({ reason }) => (reason === null ? "–" : reasonInWords(reason)),
          Final: (abort) => (abort.final ? <Badge tone="good">final</Badge> : describeAbortFinality(abort, clockTime)),
          Opened: ({ openedAt }) => clockTime(openedAt),
        }}
      />
      <p class="note">
        {rows.length < aborts.count && <>These are the newest {rows.length}. <a href={hashOf({ view: "votes", only: "aborted" })}>More aborted ids</a>. </>}
        Retry a plain vote under a new id only once the abort is final, or both ids could be recorded.
      </p>
    </Section>
  );
}
