import { ageInWords, type BridgeRow, type DepositPage, type TrackedDeposit } from "@quorate/api/internal";
import { type Address, linkToDetail } from "../shared/address.ts";
import { pathWith } from "../shared/api.ts";
import { Abbreviated } from "../shared/copyable.tsx";
import { clockTime } from "../shared/format.ts";
import { Filters, Pages, Progress } from "../shared/lists.tsx";
import { Badge, Prose, Section, Table } from "../shared/parts.tsx";
import { usePolled } from "../shared/use-polled.ts";
import { BridgeName } from "./bridges.tsx";
import { describeSearch, stageOf } from "./stages.ts";

export const rowOfDeposit = (rows: readonly BridgeRow[], { bridge }: TrackedDeposit): BridgeRow | undefined =>
  rows.find(({ tracked }) => tracked?.id === bridge);

/** The paged list of deposits. In the view of a search, it has those that match the text. */
export function Deposits({ rows, nowMs, address }: { rows: readonly BridgeRow[]; nowMs: number; address: Address }) {
  const search = address.text ?? "";
  const polled = usePolled<DepositPage>(pathWith("/v1/deposits", { search, only: address.only, after: address.after }));
  const page = polled.answer;
  const silent = rows.filter(({ tracked }) => page?.unanswered.includes(tracked?.id ?? ""));
  const searched = rows.filter((row) => row.tracked !== undefined && !silent.includes(row));
  const filters = search === "" && <Filters address={address} choices={{ All: undefined, Unpaid: "unpaid" }} />;
  return (
    <Section id="deposits" title="Deposits" aside={filters}>
      <Progress polled={polled} what="the deposits" />
      {silent.length > 0 && (
        <p class="empty bad" role="alert">
          The deposits of {silent.map(({ name }) => `"${name}"`).join(", ")} are missing here, because this trustee's observer does not answer.
        </p>
      )}
      {page?.deposits.length === 0 && searched.length > 0 && <NoDeposits search={search} isUnpaid={address.only === "unpaid"} searched={searched} />}
      {page !== null && page.deposits.length > 0 && <DepositTable deposits={page.deposits} rows={rows} nowMs={nowMs} />}
      <Pages address={address} next={page?.next} what="deposits" />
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

function DepositTable(props: { deposits: readonly TrackedDeposit[]; rows: readonly BridgeRow[]; nowMs: number }) {
  const { rows, nowMs } = props;
  return (
    <Table
      kind="list"
      rows={props.deposits}
      attributesOf={(deposit) => ({ key: deposit.key, "data-deposit": deposit.transactionHash })}
      columns={{
        Amount: ({ amount, key }) => <a class="name" href={linkToDetail("deposit", key)}>{amount?.text ?? "Unknown amount"}</a>,
        Stage: (deposit) => {
          const { label, tone, note } = stageOf(deposit, rowOfDeposit(rows, deposit));
          return <><Badge tone={tone}>{label}</Badge>{note && <small>{note}</small>}</>;
        },
        Recipient: ({ to }) => (to === null ? "–" : <Abbreviated text={to} />),
        Bridge: (deposit) => {
          const row = rowOfDeposit(rows, deposit);
          return row ? <BridgeName row={row} /> : "–";
        },
        "Source transaction": ({ transactionHash }) => <Abbreviated text={transactionHash} />,
        Age: ({ seenAt }) => <time dateTime={seenAt} title={clockTime(seenAt)}>{ageInWords(nowMs - Date.parse(seenAt))}</time>,
      }}
    />
  );
}
