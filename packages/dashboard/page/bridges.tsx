import { type BridgeRow, describeDoubt, unpaidOf } from "@quorate/api/internal";
import { GuardDetail } from "./guards.tsx";
import { Badge, Dialog, Facts, Section, Table } from "./parts.tsx";
import { standingOf } from "./stages.ts";
import type { State } from "./state.ts";

/**
 * A bridge row's id. The consumer's address is only the fallback, because one consumer may have
 * several routes, one for each event.
 */
export const idOfRow = ({ tracked, consumer }: BridgeRow): string => tracked?.id ?? consumer;

export function Bridges({ rows, state, onOpen }: { rows: readonly BridgeRow[]; state: State; onOpen: (id: string) => void }) {
  const { problems, nowMs } = state;
  return (
    <Section id="bridges" title="Bridges">
      <Table
        kind="list"
        rows={rows}
        attributesOf={(row) => ({ key: idOfRow(row), "data-bridge": row.name, onClick: () => onOpen(idOfRow(row)) })}
        columns={{
          Bridge: ({ name, tracked }) => (
            <>
              <button type="button" class="name">{name}</button>
              {tracked && <small>chain {tracked.sourceChainId} → {tracked.destinationChainId}</small>}
            </>
          ),
          State: (row) => {
            if (state.problem !== null) return <Badge tone="warn">Unknown</Badge>;
            const { label, tone, note } = standingOf(row, problems ?? []);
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

export function BridgeDetail({ row, nowMs, onClose }: { row: BridgeRow; nowMs: number; onClose: () => void }) {
  const { name, tracked, guard, consumer } = row;
  const chainId = tracked?.destinationChainId ?? guard?.chainId;
  return (
    <Dialog title={`Bridge "${name}"`} onClose={onClose}>
      <Facts
        facts={[
          ...(tracked ? [["From", <><code>{tracked.source}</code> on chain {tracked.sourceChainId}</>] as const] : []),
          ["To", <><code>{consumer}</code> on chain {chainId}</>],
          ...(tracked ? [["Deposits paid", tracked.paid.toLocaleString("en-US")] as const] : []),
        ]}
      />
      {guard && <GuardDetail guard={guard} nowMs={nowMs} />}
    </Dialog>
  );
}
