import type { TransactionView } from "@quorate/api";
import type { BridgeRow, DepositPage, TrackedDeposit } from "@quorate/api/internal";
import type { ComponentChildren } from "preact";
import { linkToDetail } from "../shared/address.ts";
import { pathWith, segmentOf } from "../shared/api.ts";
import { ChainTransaction, Copyable } from "../shared/copyable.tsx";
import { Dialog } from "../shared/dialog.tsx";
import { clockTime, type Tone } from "../shared/format.ts";
import { Progress } from "../shared/lists.tsx";
import { Badge, Facts, Icon } from "../shared/parts.tsx";
import type { State } from "../shared/state.ts";
import { usePolled } from "../shared/use-polled.ts";
import { rowOfDeposit } from "./deposits.tsx";
import { isHeldInPause, missingFor, stageOf } from "./stages.ts";

/** The dialog of the deposit with this key. */
export function DepositDetail({ depositKey, rows, state }: { depositKey: string; rows: readonly BridgeRow[]; state: State }) {
  const polled = usePolled<DepositPage>(pathWith("/v1/deposits", { search: depositKey }));
  const page = polled.answer;
  const deposit = page?.deposits[0];
  const whyNone = page?.unanswered.length ? "This trustee's observer does not answer." : "This trustee's observers have not seen this deposit.";
  return (
    <Dialog title={deposit?.amount ? `Deposit of ${deposit.amount.text}` : "Deposit"}>
      <Progress polled={polled} what="this deposit" />
      {page && (deposit ? <Steps deposit={deposit} row={rowOfDeposit(rows, deposit)} state={state} /> : <p class="empty" role="status">{whyNone}</p>)}
    </Dialog>
  );
}

/** Shows one deposit's timeline, from its source transaction to its payment. */
function Steps({ deposit, row, state }: { deposit: TrackedDeposit; row: BridgeRow | undefined; state: State }) {
  const txId = `${deposit.key}:${deposit.attempt}`;
  const tx = usePolled<TransactionView>(`/v1/transactions/${segmentOf(txId)}`).answer;
  const { label, tone, meaning } = stageOf(deposit, row);
  const { stage, to } = deposit;
  const voters = (tx?.votes ?? []).map(({ nodeId }) => nodeId);
  const isHeld = stage === "held" || stage === "unapproved" || isHeldInPause(deposit);
  const isLastStep = stage !== "voting" && !isHeld;
  const stateOf = (isCurrent: boolean, isDone: boolean): StepState => (isCurrent ? tone : isDone ? "done" : "later");
  return (
    <>
      <Facts
        facts={[
          ["Stage", <Badge tone={tone}>{label}</Badge>],
          ["Bridge", row?.name ?? "–"],
          ["Recipient", to === null ? "unknown" : <Copyable text={to} />],
          ["Id", <Copyable text={txId} />],
        ]}
      />
      <ol class="steps">
        <Step state="done" title="Deposited" at={deposit.seenAt}>
          <p>In block {deposit.block} of chain {row?.tracked?.sourceChainId}</p>
          <p><Copyable text={deposit.transactionHash} /></p>
        </Step>
        <Step state={stateOf(stage === "voting", true)} title={stage === "voting" ? label : "Recorded by the trustees"} at={deposit.recordedAt}>
          {stage === "voting" && <p>{meaning}</p>}
          {voters.length > 0 && (
            <p>
              {voters.length} of {state.status.totalNodes} have voted: {voters.join(", ")}.{" "}
              {tx?.awaited?.length ? `Awaited: ${tx.awaited.join(", ")}. ` : ""}
              <a href={linkToDetail("id", txId)}>Show the votes</a>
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
          {stage === "payable" && <p><Copyable text={`quorate relay ${deposit.transactionHash}`} /></p>}
          {deposit.paidIn !== null && <p><ChainTransaction hash={deposit.paidIn} explorerUrl={state.explorerUrl} /></p>}
        </Step>
      </ol>
      <p class="note">Each time is when this trustee noticed the step. Before you act on it, ask the chains with <code>quorate deposit</code>.</p>
    </>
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
      {isHeldInPause(deposit) && <p>This deposit is still held, and its delay starts again when the bridge is resumed.</p>}
      {approvals !== null && (
        <p>
          It has {approvals.given} approvals, and needs {approvals.required}. {missing !== "" && <b>Missing: {missing}</b>}
        </p>
      )}
    </>
  );
}
