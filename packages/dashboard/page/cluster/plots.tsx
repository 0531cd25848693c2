import type { NodeStatus, SubmissionView, TransactionView } from "@quorate/api";
import { clockTime, duration } from "../shared/format.ts";
import { Section } from "../shared/parts.tsx";
import { percent, Plot } from "../shared/plot.tsx";
import { bucketsOf, chainLatencies, decisionLatencies, type Ended, endedOf, type Latency } from "./series.ts";

/**
 * Plots the newest ids and submissions. Use Grafana for a longer history.
 */
export function Plots(props: { status: NodeStatus | null; transactions: readonly TransactionView[]; submissions: readonly SubmissionView[] }) {
  const { status, transactions, submissions } = props;
  const ended =
    status === null
      ? submissions.map((one) => ({ atMs: Date.parse(one.queuedAt), isAborted: one.state === "ABORTED" }))
      : endedOf(transactions);
  if (ended.length === 0) return null;
  return (
    <Section id="plots" title="Results and latency" aside="of the newest ids">
      <div class="plots">
        <Results ended={ended} />
        {status !== null && <Latencies title="First vote to threshold" points={decisionLatencies(transactions, status)} />}
        <Latencies title="Queue to final block" points={chainLatencies(submissions)} />
      </div>
    </Section>
  );
}

function Results({ ended }: { ended: readonly Ended[] }) {
  const { stepMs, buckets } = bucketsOf(ended);
  const top = Math.max(...buckets.map(({ decided, aborted }) => decided + aborted));
  const aborts = ended.filter(({ isAborted }) => isAborted).length;
  const fromMs = buckets[0]?.atMs ?? 0;
  const legend = (
    <>
      <span class="key busy">{`${ended.length - aborts} decided`}</span>{" "}
      <span class="key bad">{`${aborts} aborted or timed out`}</span>
    </>
  );
  return (
    <Plot title={`Results per ${duration(stepMs)}`} summary={legend} top={`${top}`} fromMs={fromMs} toMs={fromMs + buckets.length * stepMs}>
      {buckets.map(({ atMs, decided, aborted }, index) => {
        const column = { x: percent((index + 0.1) / buckets.length), width: percent(0.8 / buckets.length) };
        return (
          <g key={atMs}>
            <title>{`${clockTime(atMs)}: ${decided} decided, ${aborted} aborted`}</title>
            <rect class="busy" {...column} y={percent(1 - decided / top)} height={percent(decided / top)} />
            <rect class="bad" {...column} y={percent(1 - (decided + aborted) / top)} height={percent(aborted / top)} />
          </g>
        );
      })}
    </Plot>
  );
}

function Latencies({ title, points }: { title: string; points: readonly Latency[] }) {
  if (points.length === 0) return null;
  const sorted = points.map(({ ms }) => ms).sort((a, b) => a - b);
  const medianMs = sorted[Math.floor((sorted.length - 1) / 2)] ?? 0;
  const topMs = Math.max(1, ...sorted);
  const times = points.map(({ atMs }) => atMs);
  const toMs = Math.max(...times);
  const fromMs = Math.min(toMs - 1_000, ...times);
  return (
    <Plot title={title} summary={`median ${duration(medianMs)}, of ${points.length}`} top={duration(topMs)} fromMs={fromMs} toMs={toMs}>
      {points.map(({ txId, atMs, ms }) => (
        <circle key={txId} class="busy" r={3} cx={percent((atMs - fromMs) / (toMs - fromMs))} cy={percent(1 - ms / topMs)}>
          <title>{`${txId}: ${duration(ms)}`}</title>
        </circle>
      ))}
    </Plot>
  );
}
