import type { QuestionView, TransactionView } from "@quorate/api";
import { segmentOf } from "../shared/api.ts";
import { IdLink } from "../shared/id-link.tsx";
import { Progress } from "../shared/lists.tsx";
import { outcomeOf } from "../shared/meaning.ts";
import { Outcome } from "../shared/parts.tsx";
import { usePolled } from "../shared/use-polled.ts";
import { Voters } from "../shared/voters.tsx";

/** How many of the newest attempts are shown with their votes. Each costs a request. */
const ATTEMPTS_SHOWN = 3;

/** A question's rounds of votes, the newest first. */
export function Attempts({ question: { name, attempt, result } }: { question: QuestionView }) {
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
  if (failure?.code === "TX_UNKNOWN") return <p class="note">No trustee has voted on attempt {number}.</p>;
  return (
    <div data-attempt={number}>
      <h3>Attempt {number}: <IdLink txId={txId} /></h3>
      {failure?.retryable === false ? <p class="note">{failure.message}</p> : <Progress polled={polled} what="this attempt" />}
      {tx && <p><Outcome tx={tx} guards={null} /> <small>{outcomeOf(tx).reason}</small></p>}
      {tx && <Voters tx={tx} />}
    </div>
  );
}
