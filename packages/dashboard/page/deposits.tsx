import { ageInWords, type BridgeRow, type DepositPage, type TrackedDeposit } from "@quorate/api/internal";
import { useEffect, useState } from "preact/hooks";
import { ApiError, read } from "./api.ts";
import { clockTime } from "./format.ts";
import { Badge, Hex, Icon, Prose, Section, Table } from "./parts.tsx";
import { describeSearch, stageOf } from "./stages.ts";

const REFRESH_MS = 3_000;
/** Debounce delay, in ms, between the last keystroke and the search request. */
const TYPING_MS = 150;
/** Maximum length of a search term, matching the node's limit. */
const SEARCH_CHARS_MAX = 200;

/**
 * Polls the node for the deposits that match a query. Returns null until the current query is
 * answered, so that results for an earlier search term are never shown.
 */
export function useDeposits(query: Record<string, string | undefined>): DepositPage | ApiError | null {
  const given = Object.entries(query).filter((entry): entry is [string, string] => Boolean(entry[1]));
  const path = `/v1/deposits?${new URLSearchParams(given).toString()}`;
  const [last, setLast] = useState<{ path: string; answer: DepositPage | ApiError } | null>(null);
  useEffect(() => {
    let isOver = false;
    const ask = async (): Promise<void> => {
      const answer = await read<DepositPage>(path);
      if (isOver) return;
      setLast({ path, answer });
      timer = window.setTimeout(() => void ask(), REFRESH_MS);
    };
    let timer = window.setTimeout(() => void ask(), last === null ? 0 : TYPING_MS);
    return () => {
      isOver = true;
      window.clearTimeout(timer);
    };
  }, [path]);
  return last?.path === path ? last.answer : null;
}

export const rowOfDeposit = (rows: readonly BridgeRow[], { bridge }: TrackedDeposit): BridgeRow | undefined =>
  rows.find(({ tracked }) => tracked?.id === bridge);

/** The searchable, paged list of deposits. */
export function Deposits({ rows, nowMs, onOpen }: { rows: readonly BridgeRow[]; nowMs: number; onOpen: (deposit: TrackedDeposit) => void }) {
  const [text, setText] = useState("");
  const [isUnpaid, setIsUnpaid] = useState(false);
  // The stack of page cursors that led to the current page, for paging back.
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const search = text.trim();
  const only = isUnpaid && search === "" ? "unpaid" : undefined;
  const answer = useDeposits({ search, only, after: cursors.at(-1) });
  const page = answer instanceof ApiError ? null : answer;
  const silent = rows.filter(({ tracked }) => page?.unanswered.includes(tracked?.id ?? ""));
  const searched = rows.filter((row) => row.tracked !== undefined && !silent.includes(row));
  const next = page?.next ?? null;
  const filter = (label: string, wanted: boolean) => (
    <button type="button" aria-pressed={(only !== undefined) === wanted} onClick={() => [setIsUnpaid(wanted), setText(""), setCursors([])]}>{label}</button>
  );
  return (
    <Section id="deposits" title="Deposits" aside={<div class="switch">{filter("All", false)}{filter("Unpaid", true)}</div>}>
      <label class="search">
        <Icon name="search" />
        <input
          id="filter"
          type="search"
          autocomplete="off"
          spellcheck={false}
          maxLength={SEARCH_CHARS_MAX}
          placeholder="Source transaction hash, recipient or id"
          aria-label="Search deposits by source transaction hash, recipient or id"
          value={text}
          onInput={(event) => [setText(event.currentTarget.value), setCursors([])]}
        />
      </label>
      {answer === null && <p class="empty">Searching…</p>}
      {answer instanceof ApiError && <p class="empty bad" role="alert">The deposits cannot be listed: {answer.message}</p>}
      {silent.length > 0 && (
        <p class="empty bad" role="alert">
          The deposits of {silent.map(({ name }) => `"${name}"`).join(", ")} are missing here, because this trustee's observer does not answer.
        </p>
      )}
      {page?.deposits.length === 0 && searched.length > 0 && <NoDeposits search={search} isUnpaid={isUnpaid} searched={searched} />}
      {page !== null && page.deposits.length > 0 && <DepositTable deposits={page.deposits} rows={rows} nowMs={nowMs} onOpen={onOpen} />}
      {(cursors.length > 0 || next !== null) && (
        <nav class="pages" aria-label="Pages of deposits">
          <button type="button" disabled={cursors.length === 0} onClick={() => setCursors(cursors.slice(0, -1))}>Newer</button>
          <button type="button" disabled={next === null} onClick={() => setCursors([...cursors, next ?? ""])}>Older</button>
        </nav>
      )}
    </Section>
  );
}

function NoDeposits({ search, isUnpaid, searched }: { search: string; isUnpaid: boolean; searched: readonly BridgeRow[] }) {
  if (search === "") return <p class="empty">{isUnpaid ? "No deposit is waiting." : "No deposit has been seen yet."}</p>;
  return (
    <div class="empty" role="status">
      <p>No deposit matches <q><bdi>{search}</bdi></q>.</p>
      <p class="note"><Prose text={describeSearch(search, searched.map(({ name }) => `"${name}"`))} /></p>
    </div>
  );
}

function DepositTable(props: { deposits: readonly TrackedDeposit[]; rows: readonly BridgeRow[]; nowMs: number; onOpen: (deposit: TrackedDeposit) => void }) {
  const { rows, nowMs } = props;
  return (
    <Table
      kind="list"
      rows={props.deposits}
      attributesOf={(deposit) => ({ key: deposit.key, "data-deposit": deposit.transactionHash, onClick: () => props.onOpen(deposit) })}
      columns={{
        Amount: ({ amount }) => <button type="button" class="name">{amount?.text ?? "Unknown amount"}</button>,
        Stage: (deposit) => {
          const { label, tone, note } = stageOf(deposit, rowOfDeposit(rows, deposit));
          return <><Badge tone={tone}>{label}</Badge>{note && <small>{note}</small>}</>;
        },
        Recipient: ({ to }) => (to === null ? "–" : <Hex text={to} />),
        Bridge: (deposit) => rowOfDeposit(rows, deposit)?.name ?? "–",
        "Source transaction": ({ transactionHash }) => <Hex text={transactionHash} />,
        Age: ({ seenAt }) => <time dateTime={seenAt} title={clockTime(seenAt)}>{ageInWords(nowMs - Date.parse(seenAt))}</time>,
      }}
    />
  );
}
