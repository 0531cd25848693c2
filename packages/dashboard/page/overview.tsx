import { bridgeRowsOf } from "@quorate/api/internal";
import { Bridges } from "./bridge/bridges.tsx";
import { Deposits } from "./bridge/deposits.tsx";
import { Bans, useBans } from "./cluster/bans.tsx";
import { Proposals } from "./cluster/proposals.tsx";
import { Trustees } from "./cluster/trustees.tsx";
import { FirstPending } from "./questions/pending.tsx";
import { OpenQuestions, QuestionsInNeed } from "./questions/questions.tsx";
import { tracksDeposits } from "./search.tsx";
import type { Address } from "./shared/address.ts";
import type { State } from "./shared/state.ts";
import { Aborts } from "./votes/aborts.tsx";
import { NewestVotes } from "./votes/votes.tsx";

/**
 * The first view. It leads with what needs this trustee. Then it shows bridges and deposits if the
 * cluster has any, and otherwise votes.
 */
export function Overview({ state, address }: { state: State; address: Address }) {
  const { status, nowMs } = state;
  const rows = bridgeRowsOf(status);
  const bans = useBans();
  const hasDeposits = tracksDeposits(state);
  return (
    <>
      <QuestionsInNeed status={status} />
      <FirstPending status={status} />
      <Proposals nodeId={status.nodeId} />
      {rows.length > 0 && <Bridges rows={rows} state={state} />}
      {!hasDeposits && <Trustees state={state} />}
      {Boolean(bans.answer?.bans.length) && <Bans polled={bans} state={state} />}
      <OpenQuestions />
      {hasDeposits ? (
        <Deposits rows={rows} nowMs={nowMs} address={{ ...address, text: undefined }} />
      ) : (
        <>
          <Aborts aborts={status.aborts} />
          <NewestVotes status={status} />
        </>
      )}
    </>
  );
}
