import type { NodeStatus, Problem } from "@quorate/api";
import { verdictOf } from "@quorate/api/internal";
import type { ComponentChildren } from "preact";
import { linkTo } from "../shared/address.ts";
import type { ApiError } from "../shared/api.ts";
import { clockTime, type Tone } from "../shared/format.ts";
import { Icon, type IconName, Prose } from "../shared/parts.tsx";
import type { Polled } from "../shared/use-polled.ts";
import { describeFailure } from "./failure.ts";
import { capitalised, type Names, namesIn, splitAtNames } from "./names.ts";

const ICONS = { good: "check", warn: "alert", bad: "cross" } as const;
/** How many other problems the card names before its list is opened. */
const OTHERS_MAX = 3;

/**
 * The headline card that says whether the cluster is working. It is never green until the node or
 * submitter has reported its problems.
 */
export function Verdict({ status, polled }: { status: NodeStatus | null; polled: Polled<{ problems: readonly Problem[] }> }) {
  if (polled.failure !== null)
    return <Card tone="bad" icon="cross" headline="Health is unknown" detail={`The page can't read the list of problems: ${polled.failure.message}`} />;
  if (polled.answer === null) return <Checking />;
  const { problems } = polled.answer;
  const { tone, headline, detail, problem, others = [] } = verdictOf(status, problems, Date.now());
  const unnamed = others.length - OTHERS_MAX;
  const names = namesIn(status, problem?.alert);
  return (
    <Card names={names} tone={tone} icon={problem?.alert === "GuardPaused" ? "pause" : ICONS[tone]} headline={headline} detail={detail}>
      {problem && (
        <p class="advice">
          <span><Prose text={problem.remedy} /></span> <a href={`runbooks#${problem.alert}`}>Runbook</a>
        </p>
      )}
      {others.length > 0 && <p class="others"><b>Also:</b> <Linked text={others.slice(0, OTHERS_MAX).join(" · ")} names={namesIn(status)} />{unnamed > 0 && ` · and ${unnamed} more`}</p>}
      {problems.length > 0 && <Problems problems={problems} status={status} />}
    </Card>
  );
}

export const Checking = () => <Card tone="quiet" icon="clock" headline="Checking…" detail="" />;

/** Takes the verdict's place while the process that serves the page gives no status. */
export function Outage({ subject, failure }: { subject: "node" | "submitter"; failure: ApiError }) {
  const { tone, headline, detail, alert } = describeFailure(subject, failure);
  return (
    <Card tone={tone} icon={ICONS[tone]} headline={headline} detail={detail}>
      {alert && <p class="advice"><a href={`runbooks#${alert}`}>Runbook</a></p>}
    </Card>
  );
}

function Card(props: { tone: Tone; icon: IconName; headline: string; detail: string; names?: Names; children?: ComponentChildren }) {
  const { names = namesIn(null) } = props;
  return (
    <section id="verdict" class={`verdict ${props.tone}`} aria-labelledby="verdict-title">
      <Icon name={props.icon} />
      <h2 id="verdict-title" aria-live="polite"><Linked text={props.headline} names={names} /></h2>
      <div>
        <p><Linked text={capitalised(props.detail, names)} names={names} /></p>
        {props.children}
      </div>
    </section>
  );
}

/** A sentence in which each name links to the view that shows it. */
function Linked({ text, names }: { text: string; names: Names }) {
  const parts = splitAtNames(text, names);
  return <>{parts.map((part, at) => (at % 2 === 0 ? <Prose key={at} text={part} /> : <a key={at} class="named" href={linkTo(names.get(part) ?? {})}>{part}</a>))}</>;
}

/**
 * Lists the current problems under the names of their Prometheus alerts. It needs no Prometheus,
 * and has no alerting delay.
 */
function Problems({ problems, status }: { problems: readonly Problem[]; status: NodeStatus | null }) {
  return (
    <details id="attention">
      <summary>{problems.length === 1 ? "Details" : `All ${problems.length} problems`}</summary>
      <ul class="conditions">
        {problems.map(({ alert, severity, cause, remedy, since }) => (
          <li key={cause}>
            <a href={`runbooks#${alert}`} class={`badge ${severity === "critical" ? "bad" : "warn"}`}>{alert}</a>{" "}
            <b><Linked text={capitalised(cause, namesIn(status, alert))} names={namesIn(status, alert)} /></b>
            {since !== null && `, since ${clockTime(since)}`}. <span class="remedy"><Prose text={remedy} /></span>
          </li>
        ))}
      </ul>
    </details>
  );
}
