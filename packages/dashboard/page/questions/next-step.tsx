import type { QuestionView } from "@quorate/api";
import { describeQuestion, describeStandingVote, nextStepOf } from "@quorate/api/internal";
import { Copyable } from "../shared/copyable.tsx";
import { clockTime } from "../shared/format.ts";
import { Badge, Prose } from "../shared/parts.tsx";
import { toneOfQuestion } from "./question-words.ts";

/**
 * What a question waits for, and the command that this trustee needs. The page only reads, so it has no button for it.
 * @param input how this trustee gives its value, if the node has compared its file
 */
export function NextStep({ question, input }: { question: QuestionView; input: string | undefined }) {
  const { advice, command } = nextStepOf(question, "quorate", { input: input ?? "VALUE", showsDiff: input !== undefined });
  const standingVote = describeStandingVote(question);
  return (
    <div class="next-step">
      <p><Badge tone={toneOfQuestion(question)}>{question.state}</Badge> <b><Prose text={`${describeQuestion(question, clockTime)}.`} /></b></p>
      {standingVote !== null && <p><Prose text={standingVote} /></p>}
      <p>{advice}{command !== null && ":"}</p>
      {command !== null && <p data-command><Copyable text={command} /></p>}
      {command?.includes("--list") && <p class="note">Add the options with which this trustee read its first list, such as <code>--decimals</code>.</p>}
    </div>
  );
}
