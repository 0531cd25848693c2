import type { TransactionUpdate } from "@quorate/api";
import type { BridgeRow, TrackedDeposit } from "@quorate/api/internal";
import type { ComponentChildren } from "preact";
import { ApiError } from "./api.ts";
import { rowOfDeposit, useDeposits } from "./deposits.tsx";
import { useAnswer } from "./details.tsx";
import { clockTime, type Tone } from "./format.ts";
import { Badge, Dialog, Facts, Icon } from "./parts.tsx";
import { missingFor, stageOf } from "./stages.ts";
import type { State } from "./state.ts";

/** Shows one deposit's timeline, from its source transaction to its payment. */
export function DepositDetail(props: { known: TrackedDeposit; rows: readonly BridgeRow[]; state: State; onClose: () => void; onVotes: (txId: string) => void }) {
  const { known, state } = props;
  const answer = useDeposits({ search: known.key });
  const deposit = (answer instanceof ApiError ? undefined : answer?.deposits[0]) ?? known;
  const txId = `${deposit.key}:${deposit.attempt}`;
  const tx = useAnswer<TransactionUpdate>(`/v1/transactions/${encodeURIComponent(txId)}`, answer).answer;
  const row = rowOfDeposit(props.rows, deposit);
  const { label, tone, meaning } = stageOf(deposit, row);
  const { stage, amount, to } = deposit;
  const voters = (tx?.votes ?? []).map(({ nodeId }) => nodeId);
  const isHeld = stage === "held" || stage === "unapproved";
  const isLastStep = stage !== "voting" && !isHeld;
  const stateOf = (isCurrent: boolean, isDone: boolean): StepState => (isCurrent ? tone : isDone ? "done" : "later");
  return (
    <Dialog title={amount === null ? "Deposit" : `Deposit of ${amount.text}`} onClose={props.onClose}>
      <Facts
        facts={[
          ["Stage", <Badge tone={tone}>{label}</Badge>],
          ["Bridge", row?.name ?? "–"],
          ["Recipient", to === null ? "unknown" : <code>{to}</code>],
          ["Id", <code>{txId}</code>],
        ]}
      />
      <ol class="steps">
        <Step state="done" title="Deposited" at={deposit.seenAt}>
          <p>In block {deposit.block} of chain {row?.tracked?.sourceChainId}</p>
          <p><code>{deposit.transactionHash}</code></p>
        </Step>
        <Step state={stateOf(stage === "voting", true)} title={stage === "voting" ? label : "Recorded by the trustees"} at={deposit.recordedAt}>
          {stage === "voting" && <p>{meaning}</p>}
          {voters.length > 0 && (
            <p>
              {voters.length} of {state.status?.totalNodes} have voted: {voters.join(", ")}.{" "}
              <button type="button" class="link" onClick={() => props.onVotes(txId)}>Show the votes</button>
            </p>
          )}
        </Step>
        {(isHeld || deposit.heldAt !== null) && (
          <Step state={stateOf(isHeld, true)} title="Held" at={deposit.heldAt}>
            {isHeld && <Hold deposit={deposit} row={row} meaning={meaning} />}
          </Step>
        )}
        <Step state={stateOf(isLastStep && stage !== "paid", stage === "paid")} title={isLastStep ? label : "Payment"} at={deposit.paidAt}>
          {isLastStep && meaning !== "" && <p>{meaning}</p>}
          {deposit.reason !== null && <p><code>{deposit.reason}</code></p>}
          {stage === "payable" && <p><code>quorate relay {deposit.transactionHash}</code></p>}
          {deposit.paidIn !== null && <PaidIn hash={deposit.paidIn} explorerUrl={state.explorerUrl} />}
        </Step>
      </ol>
      <p class="note">Each time is when this trustee noticed the step. Before you act on it, ask the chains with <code>quorate deposit</code>.</p>
    </Dialog>
  );
}

/**
 * The state of a timeline step. The current step uses the colour (`Tone`) of the deposit's stage.
 */
type StepState = "done" | "later" | Tone;

function Step({ state, title, at, children }: { state: StepState; title: string; at: string | null; children: ComponentChildren }) {
  const isCurrent = state !== "done" && state !== "later";
  return (
    <li class={state} aria-current={isCurrent ? "step" : undefined}>
      <Icon name={state === "done" ? "check" : "clock"} />
      <div>
        <h3>{title} {at !== null && <time dateTime={at}>{clockTime(at)}</time>}</h3>
        {children}
      </div>
    </li>
  );
}

function Hold({ deposit, row, meaning }: { deposit: TrackedDeposit; row: BridgeRow | undefined; meaning: string }) {
  const { approvals, heldUntil, stage } = deposit;
  const missing = missingFor(deposit, row).join(", ");
  return (
    <>
      <p>{meaning} {stage === "held" && `That ends at ${clockTime(heldUntil)}.`}</p>
      {approvals !== null && (
        <p>
          It has {approvals.given} approvals, and needs {approvals.required}. {missing !== "" && <b>Missing: {missing}</b>}
        </p>
      )}
    </>
  );
}

function PaidIn({ hash, explorerUrl }: { hash: string; explorerUrl: string | null }) {
  const code = <code>{hash}</code>;
  return <p>{explorerUrl === null ? code : <a href={`${explorerUrl}/tx/${hash}`} target="_blank" rel="noreferrer noopener">{code}</a>}</p>;
}
