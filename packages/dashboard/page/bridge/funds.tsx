import { Abbreviated } from "../shared/copyable.tsx";
import { clockTime, duration } from "../shared/format.ts";
import { type Guard, refutersOf } from "../shared/meaning.ts";
import { Badge, Table } from "../shared/parts.tsx";
import { percent, Plot } from "../shared/plot.tsx";

type Report = NonNullable<Guard["funds"]>;
type Asset = Report["assets"][number];

/**
 * The age, in ms, above which a funds report is marked as old. An observer normally refreshes it
 * every 30 s.
 */
const OLD_MS = 120_000;

/**
 * Shows a guard's balances, held payments and recent payments, as read by this trustee's own
 * observer.
 */
export function Funds({ guard, nowMs }: { guard: Guard; nowMs: number }) {
  const { funds } = guard;
  if (funds === undefined) return <p class="empty">Balance, holds and payments are shown once this trustee's own watch has read them.</p>;
  const { assets, holds, payments, isComplete } = funds;
  const ageMs = nowMs - 1_000 * funds.readAt;
  return (
    <>
      <h3>
        Funds, as this trustee has read them at block {funds.block} {ageMs > OLD_MS && <Badge tone="warn">{duration(ageMs)} old</Badge>}
      </h3>
      <Table
        kind="cards"
        rows={assets}
        empty="No asset has an allowance."
        attributesOf={({ asset }) => ({ key: asset, "data-asset": asset })}
        columns={{
          Asset: ({ asset }) => (/^0x0+$/.test(asset) ? "the chain's coin" : <Abbreviated text={asset} />),
          Balance: (asset) => <Balance asset={asset} />,
          "Allowance left": ({ available, capacity }) => <span class="long">{available.text} of {capacity.text}</span>,
          Held: ({ held }) => <span class="long">{held.text}</span>,
        }}
      />
      <h3>Holds: {holds.count}{holds.count > holds.first.length && "; those that end first are listed"}</h3>
      {!isComplete && <p class="note">Some may be missing here. <code>quorate guard status</code> searches further.</p>}
      {holds.first.length > 0 && (
        <Table
          kind="cards"
          rows={holds.first}
          attributesOf={({ logHash }) => ({ key: logHash, "data-hold": logHash })}
          columns={{
            "Source transaction": ({ transactionHash, logHash }) => (
              <><Abbreviated text={transactionHash} /> {refutersOf(logHash, [guard]).length > 0 && <Badge tone="bad">refuted</Badge>}</>
            ),
            Amount: ({ amount }) => <span class="long">{amount.text}</span>,
            To: ({ to }) => <Abbreviated text={to} />,
            "Held until": ({ until }) => untilInWords(until, nowMs),
          }}
        />
      )}
      <h3>Newest payments: {payments.length}</h3>
      <div class="plots">
        {assets.map(({ asset }) => <Payments key={asset} payments={payments.filter((one) => one.asset === asset)} />)}
      </div>
    </>
  );
}

function Balance({ asset: { balance, isLow } }: { asset: Asset }) {
  if (balance === null) return <span class="note">unknown, or it mints</span>;
  const isEmpty = balance.units === "0";
  return <span class="long">{balance.text} {isLow && <Badge tone={isEmpty ? "bad" : "warn"}>{isEmpty ? "empty" : "low"}</Badge>}</span>;
}

function untilInWords(until: number | null, nowMs: number): string {
  if (until === null) return "one full delay after the pause ends";
  const leftMs = 1_000 * until - nowMs;
  return `${clockTime(1_000 * until)}, ${leftMs > 0 ? `in ${duration(leftMs)}` : "and payable now"}`;
}

/**
 * Plots the amount of each payment over time.
 * @param payments must all be in the same asset
 */
function Payments({ payments }: { payments: Report["payments"] }) {
  const [largest] = payments.map(({ amount }) => amount).toSorted((a, b) => Number(b.units) - Number(a.units));
  if (largest === undefined) return null;
  const times = payments.map(({ at }) => 1_000 * at);
  const toMs = Math.max(...times);
  const fromMs = Math.min(toMs - 60_000, ...times);
  const top = Math.max(1, Number(largest.units));
  return (
    <Plot title="Amount of each payment" summary={`the largest is ${largest.text}`} top={largest.text} fromMs={fromMs} toMs={toMs}>
      {payments.map(({ logHash, at, amount }) => (
        <circle key={logHash} class="busy" r={3} cx={percent((1_000 * at - fromMs) / (toMs - fromMs))} cy={percent(1 - Number(amount.units) / top)}>
          <title>{`${clockTime(1_000 * at)}: ${amount.text}`}</title>
        </circle>
      ))}
    </Plot>
  );
}
