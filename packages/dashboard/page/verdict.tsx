import type { Problem } from "@quorate/api";
import { verdictOf } from "@quorate/api/internal";
import type { ComponentChildren } from "preact";
import { describeFailure } from "./failure.ts";
import { clockTime, type Tone } from "./format.ts";
import { Icon, type IconName, Prose } from "./parts.tsx";
import type { State } from "./state.ts";

const ICONS = { good: "check", warn: "alert", bad: "cross" } as const;

/**
 * The headline card that says whether the cluster is working. It is never green until the node or
 * submitter has reported its problems.
 */
export function Verdict({ state }: { state: State }) {
  const { status, problem: failure, problems, kind, nowMs } = state;
  if (failure !== null) {
    const { headline, detail, alert } = describeFailure(kind === "submitter" ? kind : "node", failure);
    return (
      <Card tone="bad" icon="cross" headline={headline} detail={detail}>
        {alert && <p class="advice"><a href={`runbooks#${alert}`}>Runbook</a></p>}
      </Card>
    );
  }
  if (problems === null) return <Card tone="quiet" icon="clock" headline="Checking…" detail="" />;
  const { tone, headline, detail, problem } = verdictOf(status, problems, nowMs);
  return (
    <Card tone={tone} icon={problem?.alert === "GuardPaused" ? "pause" : ICONS[tone]} headline={headline} detail={detail}>
      {problem && (
        <p class="advice">
          <Prose text={problem.remedy} /> <a href={`runbooks#${problem.alert}`}>Runbook</a>
        </p>
      )}
      {problems.length > 0 && <Problems problems={problems} />}
    </Card>
  );
}

function Card(props: { tone: Tone; icon: IconName; headline: string; detail: string; children?: ComponentChildren }) {
  return (
    <section id="verdict" class={`verdict ${props.tone}`} aria-labelledby="verdict-title">
      <Icon name={props.icon} />
      <h2 id="verdict-title" aria-live="polite">{props.headline}</h2>
      <div>
        <p><Prose text={props.detail} /></p>
        {props.children}
      </div>
    </section>
  );
}

/**
 * Lists the current problems under the names of their Prometheus alerts. It needs no Prometheus,
 * and has no alerting delay.
 */
function Problems({ problems }: { problems: readonly Problem[] }) {
  return (
    <details id="attention">
      <summary>{problems.length === 1 ? "Details" : `All ${problems.length} problems`}</summary>
      <ul class="conditions">
        {problems.map(({ alert, severity, cause, remedy, since }) => (
          <li key={cause}>
            <a href={`runbooks#${alert}`} class={`badge ${severity === "critical" ? "bad" : "warn"}`}>{alert}</a>{" "}
            <b><Prose text={cause} /></b>
            {since !== null && `, since ${clockTime(since)}`}. <span class="remedy"><Prose text={remedy} /></span>
          </li>
        ))}
      </ul>
    </details>
  );
}
