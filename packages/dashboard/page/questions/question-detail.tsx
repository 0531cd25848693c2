import type { QuestionView, TransactionView } from "@quorate/api";
import { groupByValue, nextStepOf, valueInFull } from "@quorate/api/internal";
import { hashOf } from "../shared/address.ts";
import { segmentOf } from "../shared/api.ts";
import { Copyable } from "../shared/copyable.tsx";
import { Dialog } from "../shared/dialog.tsx";
import { clockTime } from "../shared/format.ts";
import { IdLink } from "../shared/id-link.tsx";
import { Progress } from "../shared/lists.tsx";
import { outcomeOf } from "../shared/meaning.ts";
import { Badge, type Fact, Facts, Outcome } from "../shared/parts.tsx";
import { usePolled } from "../shared/use-polled.ts";
import { Voters } from "../shared/voters.tsx";
import { meaningOf, toneOfQuestion } from "./question-words.ts";

/** How many of the newest attempts are shown with their votes. Each costs a request. */
const ATTEMPTS_SHOWN = 3;

export function QuestionDetail({ name }: { name: string }) {
  const polled = usePolled<QuestionView>(`/v1/questions/${segmentOf(name)}`);
  const question = polled.answer;
  return (
    <Dialog title={`Question ${name}`}>
      {polled.failure?.code === "QUESTION_UNKNOWN" ? (
        <p class="empty" role="status">
          This trustee has not asked this question. <a href={hashOf({ view: "search", text: name })}>Search for the others' votes on it</a>
        </p>
      ) : (
        <Progress polled={polled} what="this question" />
      )}
      {question && (
        <>
          <Facts facts={factsOf(question)} />
          <p class="meaning">{meaningOf(question)}</p>
          <Facts facts={commandsOf(question)} />
          <Attempts question={question} />
        </>
      )}
    </Dialog>
  );
}

function factsOf(question: QuestionView): Fact[] {
  const { state, value, result, awaited, askedAt, expiresAt } = question;
  return [
    ["State", <Badge tone={toneOfQuestion(question)}>{state}</Badge>],
    ...(awaited.length > 0 ? [["Awaited", awaited.join(", ")] as const] : []),
    ["Own value", <Copyable text={valueInFull(value)} />],
    ...groupByValue(question)
      .filter(({ stance }) => stance === "differs")
      .map(({ label, trustees }): Fact => [`Value of ${trustees.map(({ nodeId }) => nodeId).join(", ")}`, <Copyable text={label} />]),
    ["Result", result === null ? "none yet" : <Copyable text={valueInFull(result.value)} />],
    ["Asked", clockTime(askedAt)],
    ...(expiresAt === null ? [] : [["Expires", clockTime(expiresAt)] as const]),
  ];
}

/** The command that this trustee needs. The page only reads, so it has no button for it. */
function commandsOf(question: QuestionView): Fact[] {
  const { command } = nextStepOf(question);
  return command === null ? [] : [["Command", <Copyable text={command} />]];
}

function Attempts({ question: { name, attempt, result } }: { question: QuestionView }) {
  const last = Math.max(attempt, result?.attempt ?? 0);
  const numbers = Array.from({ length: last }, (_, at) => last - at);
  const earlier = numbers.slice(ATTEMPTS_SHOWN);
  return (
    <>
      {numbers.slice(0, ATTEMPTS_SHOWN).map((number) => <Attempt key={number} number={number} txId={`${name}:${number}`} />)}
      {earlier.length > 0 && <h3>Earlier attempts</h3>}
      <ul>{earlier.map((number) => <li key={number}><IdLink txId={`${name}:${number}`} /></li>)}</ul>
    </>
  );
}

function Attempt({ number, txId }: { number: number; txId: string }) {
  const polled = usePolled<TransactionView>(`/v1/transactions/${segmentOf(txId)}`);
  const { answer: tx, failure } = polled;
  return (
    <div data-attempt={number}>
      <h3>Attempt {number}: <IdLink txId={txId} /></h3>
      {failure?.retryable === false ? <p class="note">{failure.message}</p> : <Progress polled={polled} what="this attempt" />}
      {tx && <p><Outcome tx={tx} guards={[]} /> <small>{outcomeOf(tx).reason}</small></p>}
      {tx && <Voters tx={tx} />}
    </div>
  );
}
