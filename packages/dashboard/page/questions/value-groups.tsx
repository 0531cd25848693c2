import type { QuestionTrustee, QuestionView } from "@quorate/api";
import { groupByValue, remarksOn } from "@quorate/api/internal";
import { WholeValue } from "../shared/values.tsx";

const TONES = { equal: "busy", differs: "warn", withdrawn: "quiet", none: "quiet" } as const;
const TITLES = { equal: "This trustee's value", differs: "Another value", withdrawn: "Withdrawn", none: "No value" } as const;

/** A question's trustees, grouped by the value that each has now. */
export function ValueGroups({ question }: { question: QuestionView }) {
  // During a hold here, every trustee reports the other side, which the groups already show.
  const remarks = (trustee: QuestionTrustee): string =>
    remarksOn(question.waitsFor?.kind === "readiness" ? trustee : { ...trustee, heldBy: undefined }, question).join(", ");
  return (
    <ul class="groups" aria-label="The trustees by value">
      {groupByValue(question).map(({ stance, value, trustees }) => (
        <li key={`${stance} ${value}`} class={TONES[stance]} data-stance={stance}>
          <h3>{TITLES[stance]} <small>{trustees.length} {trustees.length === 1 ? "trustee" : "trustees"}</small></h3>
          {value !== null && <p><WholeValue value={value} unlike={question.value} /></p>}
          <ul>
            {trustees.map((trustee) => (
              <li key={trustee.nodeId} data-holder={trustee.nodeId}>
                {trustee.nodeId} <small>{remarks(trustee)}</small>
              </li>
            ))}
          </ul>
        </li>
      ))}
    </ul>
  );
}
