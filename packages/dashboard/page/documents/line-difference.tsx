import type { DocumentComparison } from "@quorate/api";
import { Table } from "../shared/parts.tsx";
import { visible } from "./document-words.ts";

type TextDifference = Extract<DocumentComparison["difference"], { kind: "text" }>;

/** One page of the lines that only one of two documents has. */
export function LineDifference({ difference, label }: { difference: TextDifference; label: string }) {
  const { lines, lineEndsDiffer, byteOrderMarkDiffers, isTruncated } = difference;
  return (
    <>
      {lineEndsDiffer && <p>Their line ends differ.</p>}
      {byteOrderMarkDiffers && <p>Only one begins with a byte order mark.</p>}
      <Table
        kind="cards"
        rows={lines}
        attributesOf={({ side }, at) => ({ key: `${at}`, "data-side": side })}
        columns={{
          "Only at": ({ side }) => (side === "here" ? "this trustee" : label),
          Line: ({ line, column }) => (column > 1 ? `${line}, from column ${column}` : line),
          Text: ({ text }) => <code class="line">{visible(text)}</code>,
        }}
      />
      {isTruncated && <p class="note">So many lines differ that the pages do not list them all.</p>}
    </>
  );
}
