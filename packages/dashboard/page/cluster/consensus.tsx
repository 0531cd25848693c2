import type { TransactionView } from "@quorate/api";
import { Routes } from "../bridge/routes.tsx";
import type { State } from "../shared/state.ts";
import { usePolled } from "../shared/use-polled.ts";
import { Bans, useBans } from "./bans.tsx";
import { Cluster } from "./cluster.tsx";
import { Plots } from "./plots.tsx";
import { Proposals } from "./proposals.tsx";
import { Submitter } from "./submitter.tsx";
import { Tiles } from "./tiles.tsx";
import { Trustees } from "./trustees.tsx";

/** The consensus view, which shows the trustees and the delivery of results to the chain. */
export function Consensus({ state }: { state: State }) {
  const { status, submitter } = state;
  const bans = useBans();
  const newest = usePolled<{ transactions: TransactionView[] }>("/v1/transactions?limit=100");
  const transactions = newest.answer?.transactions ?? [];
  return (
    <>
      <Tiles state={state} bans={bans.answer?.bans.length} transactions={transactions} />
      <Plots status={status} transactions={transactions} submissions={submitter?.submissions ?? []} />
      <Trustees state={state} />
      <Bans polled={bans} state={state} />
      <Proposals nodeId={status.nodeId} />
      <Routes status={status} />
      <div class="columns">
        <Cluster status={status} />
        {submitter !== null && <Submitter view={submitter} />}
      </div>
    </>
  );
}
