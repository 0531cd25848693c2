import type { DocumentComparison, DocumentView } from "@quorate/api";
import { Table } from "../shared/parts.tsx";
import { Marked } from "../shared/values.tsx";
import { counted, excessOf } from "./document-words.ts";

type ListDifference = Extract<DocumentComparison["difference"], { kind: "list" }>;
type Row = readonly string[] | null;

export function RowCounts({ counts: { changed, onlyHere, onlyThere } }: { counts: NonNullable<ListDifference["counts"]> }) {
  const all = changed + onlyHere + onlyThere;
  const kinds = Object.entries({ changed, "only in this trustee's list": onlyHere, "only in the other list": onlyThere })
    .filter(([, count]) => count > 0)
    .map(([kind, count]) => `${count.toLocaleString("en-US")} ${kind}`);
  return <p><b>{counted(all, "row")} {all === 1 ? "differs" : "differ"}:</b> {kinds.join(", ")}.</p>;
}

/** The number of rows and each column's sum, in both lists. */
export function Totals({ here, there, label }: { here: DocumentView; there: DocumentView; label: string }) {
  const sums = (here.totals ?? []).flatMap((own, at) => {
    const other = there.totals?.[at];
    return own && other ? [{ name: `Total of column ${at + 1}`, own, other }] : [];
  });
  return (
    <Table
      kind="cards"
      rows={[{ name: "Rows", own: `${here.rows}`, other: `${there.rows}` }, ...sums]}
      attributesOf={({ name }) => ({ key: name, "data-total": name })}
      columns={{
        "Whole list": ({ name }) => name,
        "This trustee": ({ own }) => <Marked text={own} />,
        [`At ${label}`]: ({ own, other }) => <Marked text={other} unlike={own} />,
        Difference: ({ own, other }) => <Marked text={excessOf(other, own)} />,
      }}
    />
  );
}

/** One page of the rows that differ. */
export function RowDifference({ rows, label }: { rows: ListDifference["rows"]; label: string }) {
  return (
    <Table
      kind="cards"
      rows={rows}
      attributesOf={({ key }) => ({ key, "data-row": key })}
      columns={{
        Key: ({ key }) => <Marked text={key} />,
        "This trustee": ({ here, there }) => <Cells row={here} unlike={there} />,
        [`At ${label}`]: ({ here, there }) => <Cells row={there} unlike={here} />,
      }}
    />
  );
}

/** A row without its key. */
function Cells({ row, unlike }: { row: Row; unlike: Row }) {
  if (row === null) return <mark>no row</mark>;
  if (row.length === 1) return <>listed</>;
  return <span class="cells">{row.slice(1).map((cell, at) => <Marked key={at} text={cell} unlike={unlike?.[at + 1]} />)}</span>;
}
