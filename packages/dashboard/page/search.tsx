import type { QuestionPage, QuestionView } from "@quorate/api";
import { bridgeRowsOf, type DepositPage, type SearchMatch, type SearchResult } from "@quorate/api/internal";
import { Deposits } from "./bridge/deposits.tsx";
import { QuestionTable } from "./questions/questions.tsx";
import { type Address, type Detail, hashOf, linkTo } from "./shared/address.ts";
import { ApiError, pathWith, read, segmentOf } from "./shared/api.ts";
import { Abbreviated } from "./shared/copyable.tsx";
import { IdLink } from "./shared/id-link.tsx";
import { Failure, Progress } from "./shared/lists.tsx";
import { type Guards, guardsOf } from "./shared/meaning.ts";
import { Badge, Outcome, Section, Table } from "./shared/parts.tsx";
import type { State } from "./shared/state.ts";
import { usePolled } from "./shared/use-polled.ts";
import { ShortValue } from "./shared/values.tsx";

/** The node's maximum number of matches, which the address's `only=all` asks for. */
const MATCHES_MAX = 1_000;
const QUESTIONS_MAX = 20;
const QUESTION_NAME = /^[A-Za-z0-9][\w.:-]{0,124}$/;

const MATCHED_BY: Readonly<Record<SearchMatch["matchedBy"], string>> = {
  id: "its id",
  key: "its key",
  chainTransaction: "its chain transaction",
  part: "a part of its id",
};

export const tracksDeposits = ({ status }: State): boolean => status.bridges.length > 0;

/** The view of a search. The node does the searching, so it does not depend on the loaded lists. */
export function Search({ state, address }: { state: State; address: Address }) {
  const { text } = address;
  if (text === undefined) return <p class="empty">Enter what you are looking for.</p>;
  return (
    <>
      {tracksDeposits(state) && <Deposits rows={bridgeRowsOf(state.status)} nowMs={state.nowMs} address={{ ...address, only: undefined }} />}
      {QUESTION_NAME.test(text) && <FoundQuestions text={text} />}
      <FoundIds text={text} showsAll={address.only === "all"} guards={guardsOf(state.status)} />
    </>
  );
}

/** Opens what a text names exactly, or else its only match. It does nothing if there are several. */
export async function openMatch(text: string, state: State): Promise<void> {
  const detail = await detailOf(text, state);
  const search = { view: "search", text } as const;
  // The reader may have gone on meanwhile.
  if (detail !== null && location.hash === hashOf(search)) location.assign(hashOf({ ...search, detail }));
}

async function detailOf(text: string, state: State): Promise<Detail | null> {
  const ask = async <T,>(path: string): Promise<T | null> => {
    const answer = await read<T>(path);
    return answer instanceof ApiError ? null : answer;
  };
  const [found, question, page] = await Promise.all([
    ask<SearchResult>(pathWith("/v1/search", { text, limit: 2 })),
    QUESTION_NAME.test(text) ? ask<QuestionView>(`/v1/questions/${text}`) : null,
    tracksDeposits(state) ? ask<DepositPage>(pathWith("/v1/deposits", { search: text })) : null,
  ]);
  const [deposit, anotherDeposit] = page?.deposits ?? [];
  if (deposit) return anotherDeposit ? null : { kind: "deposit", name: deposit.key };
  const [match, another] = found?.matches ?? [];
  // A text that is both a question and an id stays in the search, which lists both.
  if (question) return match?.matchedBy === "id" ? null : { kind: "question", name: question.name };
  if (!match?.txId || (another && match.matchedBy !== "id")) return null;
  return { kind: "id", name: match.txId };
}

/** The questions whose names begin with the text. The node lists them by name, so they follow it. */
function FoundQuestions({ text }: { text: string }) {
  const exact = usePolled<QuestionView>(`/v1/questions/${segmentOf(text)}`).answer;
  const following = usePolled<QuestionPage>(pathWith("/v1/questions", { after: text, limit: QUESTIONS_MAX }));
  const longer = following.answer?.questions.filter(({ name }) => name.startsWith(text)) ?? [];
  const rows = exact === null ? longer : [exact, ...longer];
  if (rows.length === 0 && following.failure === null) return null;
  const more = longer.length === QUESTIONS_MAX && <a href={hashOf({ view: "questions", after: longer.at(-1)?.name })}>The next questions</a>;
  return (
    <Section id="questions" title="Questions" aside={more}>
      <Failure failure={following.failure} what="the questions" />
      <QuestionTable rows={rows} />
    </Section>
  );
}

function FoundIds({ text, showsAll, guards }: { text: string; showsAll: boolean; guards: Guards }) {
  const polled = usePolled<SearchResult>(pathWith("/v1/search", { text, limit: showsAll ? MATCHES_MAX : undefined }));
  const { matches = [], more = false, gaps = [] } = polled.answer ?? {};
  return (
    <Section id="matches" title="Ids">
      <Progress polled={polled} what="the matches" />
      {gaps.map((gap) => <p key={gap} class="empty bad" role="alert">The matches may be incomplete: {gap}.</p>)}
      {polled.answer && matches.length === 0 && <p class="empty" role="status">No id matches <q><bdi>{text}</bdi></q>.</p>}
      <Table
        kind="cards"
        rows={matches}
        attributesOf={({ key, txId }) => ({ key, "data-tx": txId ?? key })}
        columns={{
          Id: ({ txId, key }) => (txId === null ? <>unknown, with the key <Abbreviated text={key} /></> : <IdLink txId={txId} />),
          Status: ({ txId, status, value, reason }) =>
            status === null ? <Badge tone="quiet">archived</Badge> : <Outcome tx={{ txId: txId ?? "", status, value, reason }} guards={guards} />,
          Value: ({ value }) => <span class="number">{value === null ? "–" : <ShortValue value={value} />}</span>,
          Block: ({ chain }) => chain?.blockNumber ?? "–",
          "Found by": ({ matchedBy }) => MATCHED_BY[matchedBy],
        }}
      />
      <p class="note">
        {more && <>These are the first {matches.length} matches. {!showsAll && <><a href={linkTo({ only: "all" })}>Show more</a>. </>}</>}
        A whole id or question is found at any age, and a finished id also by its key or chain transaction. Other searches cover the ids in this node's memory.
      </p>
    </Section>
  );
}
