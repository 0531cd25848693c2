import { type BridgeRow, describeDoubt, unpaidOf } from "@quorate/api/internal";
import { linkToDetail } from "../shared/address.ts";
import { Abbreviated, Copyable } from "../shared/copyable.tsx";
import { Dialog } from "../shared/dialog.tsx";
import { Badge, Facts, Section, Table } from "../shared/parts.tsx";
import type { State } from "../shared/state.ts";
import { GuardDetail } from "./guards.tsx";
import { idOfRow, standingOf } from "./stages.ts";

export function Bridges({ rows, state }: { rows: readonly BridgeRow[]; state: State }) {
  const { problems, nowMs } = state;
  return (
    <Section id="bridges" title="Bridges">
      <Table
        kind="list"
        rows={rows}
        attributesOf={(row) => ({ key: idOfRow(row), "data-bridge": row.name })}
        columns={{
          Bridge: (row) => (
            <>
              <a class="name" href={linkToDetail("bridge", idOfRow(row))}><BridgeName row={row} /></a>
              {row.tracked && <small>chain {row.tracked.sourceChainId} → {row.tracked.destinationChainId}</small>}
            </>
          ),
          State: (row) => {
            if (state.isStale) return <Badge tone="warn">Unknown</Badge>;
            const { label, tone, note } = standingOf(row, problems);
            return <><Badge tone={tone}>{label}</Badge>{note && <small>{note}</small>}</>;
          },
          Unpaid: (row) => <Unpaid row={row} nowMs={nowMs} />,
          Balance: (row) => <Amounts texts={row.guard?.funds?.assets.map(({ balance }) => balance?.text ?? "–")} />,
          "Allowance left": (row) => <Amounts texts={row.guard?.funds?.assets.map(({ available }) => available.text)} />,
          Watches: ({ watches }) => watches ?? "–",
        }}
      />
    </Section>
  );
}

/** A bridge without a name is called by its consumer's address, which is too long for a table. */
export function BridgeName({ row: { name, consumer } }: { row: BridgeRow }) {
  return name === consumer ? <Abbreviated text={name} /> : <>{name}</>;
}

function Unpaid({ row: { tracked }, nowMs }: { row: BridgeRow; nowMs: number }) {
  if (tracked === undefined) return <span class="note">not tracked at this node</span>;
  const unpaid = unpaidOf([tracked], nowMs);
  const doubt = describeDoubt(tracked, nowMs);
  return (
    <>
      {unpaid === null ? "none" : <><b>{unpaid.count}</b>, oldest {unpaid.oldest}</>}
      {doubt && <small>{doubt}</small>}
    </>
  );
}

function Amounts({ texts = [] }: { texts: readonly string[] | undefined }) {
  return texts.length === 0 ? <>–</> : <>{texts.map((text, at) => <span key={at} class="amount">{text}</span>)}</>;
}

export function BridgeDetail({ id, rows, nowMs }: { id: string; rows: readonly BridgeRow[]; nowMs: number }) {
  const row = rows.find((one) => idOfRow(one) === id);
  if (row === undefined)
    return <Dialog title="Bridge"><p class="empty" role="status">No observer reports this bridge to this node.</p></Dialog>;
  const { name, tracked, guard, consumer } = row;
  const chainId = tracked?.destinationChainId ?? guard?.chainId;
  return (
    <Dialog title={`Bridge "${name}"`}>
      <Facts
        facts={[
          ...(tracked ? [["From", <><Copyable text={tracked.source} /> on chain {tracked.sourceChainId}</>] as const] : []),
          ["To", <><Copyable text={consumer} /> on chain {chainId}</>],
          ...(tracked ? [["Deposits paid", tracked.paid.toLocaleString("en-US")] as const] : []),
        ]}
      />
      {guard && <GuardDetail guard={guard} nowMs={nowMs} />}
    </Dialog>
  );
}
