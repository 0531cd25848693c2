import type { DocumentComparison, DocumentDiff, DocumentView, QuestionView } from "@quorate/api";
import { groupByValue } from "@quorate/api/internal";
import { type Detail, linkTo } from "../shared/address.ts";
import { someNames } from "../shared/format.ts";
import type { Polled } from "../shared/use-polled.ts";
import { isHash } from "../shared/values.tsx";
import { DocumentProgress } from "./document-progress.tsx";
import { counted, describeSize } from "./document-words.ts";
import { LineDifference } from "./line-difference.tsx";
import { RowCounts, RowDifference, Totals } from "./row-difference.tsx";
import { documentPath, useDocument } from "./use-document.ts";

/** The node compares the files, and the page holds only this many rows or lines at a time. */
const PAGE_ROWS = 50;

/** A value that differs from this trustee's, and who has it. */
interface Rival {
  readonly value: string;
  readonly label: string;
}

export interface Comparison {
  readonly rivals: readonly Rival[];
  readonly rival: Rival;
  /** It has the counts, which later pages lack. */
  readonly first: Polled<DocumentDiff>;
  readonly shown: Polled<DocumentDiff>;
}

function rivalsOf(question: QuestionView): readonly Rival[] {
  const { value: own, result } = question;
  const labels = new Map(groupByValue(question).map(({ value, trustees }) => [value, someNames(trustees.map(({ nodeId }) => nodeId))]));
  if (result !== null) labels.set(result.value, "the result");
  return [...labels].flatMap(([value, label]) => (value === null || value === own ? [] : [{ value, label }]));
}

/** Compares this trustee's file with that of the value which the address names. Null if there is nothing to compare. */
export function useComparison(question: QuestionView, { against, from }: Detail): Comparison | null {
  const rivals = isHash(question.value) ? rivalsOf(question) : [];
  const rival = rivals.find(({ value }) => value === against) ?? rivals[0];
  const pathOf = (after?: string) => (rival ? documentPath(question.name, "diff", { value: rival.value, after, limit: PAGE_ROWS }) : null);
  const after = rival?.value === against ? from : undefined;
  const first = useDocument<DocumentDiff>(pathOf());
  const later = useDocument<DocumentDiff>(after === undefined ? null : pathOf(after));
  return rival ? { rivals, rival, first, shown: after === undefined ? first : later } : null;
}

/** How another value's list or document differs from this trustee's. */
export function Difference({ comparison: { rivals, rival, first, shown }, detail }: { comparison: Comparison; detail: Detail }) {
  const linkToPage = (against: string, from?: string): string => linkTo({ detail: { ...detail, against, from } });
  const [summary] = first.answer?.others ?? [];
  const [page] = shown.answer?.others ?? [];
  return (
    <div id="difference" class="part">
      <h3>Difference from {rival.label}</h3>
      {rivals.length > 1 && (
        <nav class="switch" aria-label="Compare with">
          {rivals.map(({ value, label }) => <a key={value} href={linkToPage(value)} aria-current={value === rival.value ? "true" : undefined}>{label}</a>)}
        </nav>
      )}
      {first.answer && summary && <Summary here={first.answer.here} other={summary} label={rival.label} />}
      <DocumentProgress polled={shown} what="the difference" />
      {page?.failure && <p class="empty bad" role="alert">The node can't compare them: {page.failure}. Reload the page to try again.</p>}
      {page?.difference?.kind === "list" && <RowDifference rows={page.difference.rows} label={rival.label} />}
      {page?.difference?.kind === "text" && <LineDifference difference={page.difference} label={rival.label} />}
      {(shown !== first || page?.next) && (
        <nav class="pages" aria-label="Pages of the difference" onClick={({ currentTarget }) => currentTarget.parentElement?.scrollIntoView()}>
          {shown !== first && <a class="button" href={linkToPage(rival.value)}>First page</a>}
          {page?.next && <a class="button" href={linkToPage(rival.value, page.next)}>Next page</a>}
        </nav>
      )}
    </div>
  );
}

function Summary({ here, other: { document: there, difference }, label }: { here: DocumentView; other: DocumentComparison; label: string }) {
  if (there === null || difference === null) return null;
  if (difference.kind === "list")
    return <>{difference.counts && <RowCounts counts={difference.counts} />}<Totals here={here} there={there} label={label} /></>;
  return (
    <p>
      This trustee's file has {describeSize(here)}, and the other has {describeSize(there)}.{" "}
      {difference.kind === "binary" && `They are not text, and first differ after ${counted(difference.firstDifferenceAt, "byte")}.`}
    </p>
  );
}
