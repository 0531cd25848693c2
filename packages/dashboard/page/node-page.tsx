import type { NodeStatus, Problem, SubmitterOverview } from "@quorate/api";
import { bridgeRowsOf } from "@quorate/api/internal";
import { BridgeDetail } from "./bridge/bridges.tsx";
import { DepositDetail } from "./bridge/deposit-detail.tsx";
import { Consensus } from "./cluster/consensus.tsx";
import { Overview } from "./overview.tsx";
import { Pending } from "./questions/pending.tsx";
import { QuestionDetail } from "./questions/question-detail.tsx";
import { Questions } from "./questions/questions.tsx";
import { openMatch, Search, tracksDeposits } from "./search.tsx";
import { SearchBox } from "./search-box.tsx";
import type { Address, Detail } from "./shared/address.ts";
import type { State } from "./shared/state.ts";
import { usePolled } from "./shared/use-polled.ts";
import { EvidenceDetail } from "./votes/evidence-detail.tsx";
import { IdDetail } from "./votes/id-detail.tsx";
import { Votes } from "./votes/votes.tsx";

/** Everything below the verdict on a node's page: the view and the dialog that the address names. */
export function NodePage(props: { status: NodeStatus; isStale: boolean; problems: readonly Problem[]; address: Address }) {
  const { address, ...reported } = props;
  const overview = usePolled<SubmitterOverview>("/v1/submitter").answer;
  const state: State = {
    ...reported,
    submitter: overview?.configured ? overview : null,
    explorerUrl: overview?.explorerUrl ?? null,
    nowMs: Date.now(),
  };
  const hint = tracksDeposits(state) ? "Transaction hash, recipient, id or key" : "Id, question, key or transaction hash";
  const { detail } = address;
  return (
    <>
      <SearchBox address={address} hint={hint} onEnter={(text) => void openMatch(text, state)} />
      <View state={state} address={address} />
      {detail && <OpenDetail key={`${detail.kind} ${detail.name}`} detail={detail} state={state} />}
    </>
  );
}

function View({ state, address }: { state: State; address: Address }) {
  const { status } = state;
  const views = {
    overview: <Overview state={state} address={address} />,
    questions: <Questions address={address} />,
    pending: <Pending status={status} address={address} />,
    votes: <Votes status={status} address={address} />,
    consensus: <Consensus state={state} />,
    search: <Search state={state} address={address} />,
  };
  return views[address.view];
}

function OpenDetail({ detail, state }: { detail: Detail; state: State }) {
  const { kind, name } = detail;
  const rows = bridgeRowsOf(state.status);
  const details = {
    id: <IdDetail txId={name} state={state} />,
    question: <QuestionDetail detail={detail} />,
    evidence: <EvidenceDetail id={name} />,
    bridge: <BridgeDetail id={name} rows={rows} nowMs={state.nowMs} />,
    deposit: <DepositDetail depositKey={name} rows={rows} state={state} />,
    help: null,
  };
  return details[kind];
}
