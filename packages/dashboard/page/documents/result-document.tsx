import type { DocumentView, ProvenRow } from "@quorate/api";
import { useState } from "preact/hooks";
import { type Detail, linkTo } from "../shared/address.ts";
import { ApiError, readFile, segmentOf } from "../shared/api.ts";
import { Copyable } from "../shared/copyable.tsx";
import { Failure } from "../shared/lists.tsx";
import { type Fact, Facts } from "../shared/parts.tsx";
import { withoutTokens } from "../shared/token.ts";
import { Marked } from "../shared/values.tsx";
import { DocumentProgress } from "./document-progress.tsx";
import { describeSize } from "./document-words.ts";
import { documentPath, useDocument } from "./use-document.ts";

/** A key has at most 78 digits and a sign. */
const KEY_CHARS_MAX = 79;
/** How long the browser has to begin a download, in ms. */
const DOWNLOAD_MS = 60_000;

/** The list or document behind a question's result. */
export function ResultDocument({ detail }: { detail: Detail }) {
  const polled = useDocument<DocumentView>(documentPath(detail.name, "document"));
  const found = polled.answer;
  if (found === null) return <DocumentProgress polled={polled} what="the result's document" />;
  const totals = (found.totals ?? []).flatMap((total, at): Fact[] => (total === null ? [] : [[`Total of column ${at + 1}`, <Marked text={total} />]]));
  return (
    <div id="document" class="part">
      <h3>The result's {found.kind}</h3>
      <Facts facts={[["Size", describeSize(found)], ...totals]} />
      <Download found={found} />
      {found.kind === "list" && <RowSearch detail={detail} />}
    </div>
  );
}

/** Another trustee may have written the file, so the page never opens it. */
function Download({ found: { name, kind } }: { found: DocumentView }) {
  const [isBusy, setBusy] = useState(false);
  const [failure, setFailure] = useState<ApiError | null>(null);
  const save = async (): Promise<void> => {
    setBusy(true);
    const file = await readFile(`/v1/questions/${segmentOf(name)}/document/file`);
    setBusy(false);
    setFailure(file instanceof ApiError ? file : null);
    if (file instanceof ApiError) return;
    const link = document.createElement("a");
    link.href = URL.createObjectURL(file);
    link.download = `${name.replaceAll(":", "_")}.${kind === "list" ? "csv" : "bin"}`;
    link.click();
    setTimeout(() => URL.revokeObjectURL(link.href), DOWNLOAD_MS);
  };
  return (
    <div>
      <button type="button" disabled={isBusy} onClick={() => void save()}>{isBusy ? "Downloading…" : "Download"}</button>
      <Failure failure={failure} what="the file" />
    </div>
  );
}

function RowSearch({ detail }: { detail: Detail }) {
  const [text, setText] = useState(detail.row ?? "");
  const polled = useDocument<ProvenRow>(detail.row === undefined ? null : documentPath(detail.name, `rows/${segmentOf(detail.row)}`));
  return (
    <>
      <form
        class="row-search"
        onSubmit={(event) => {
          event.preventDefault();
          location.replace(linkTo({ detail: { ...detail, row: withoutTokens(text).trim() } }));
        }}
      >
        <input aria-label="A row's key" placeholder="A row's key, such as an address" spellcheck={false} maxLength={KEY_CHARS_MAX} value={text} onInput={({ currentTarget }) => setText(currentTarget.value)} />
        <button type="submit">Find row</button>
      </form>
      {polled.failure?.code === "ROW_UNKNOWN" ? (
        <p class="empty" role="status">The list has no row with the key <q><bdi>{detail.row}</bdi></q>.</p>
      ) : (
        detail.row !== undefined && <DocumentProgress polled={polled} what="this row" />
      )}
      {polled.answer && <FoundRow found={polled.answer} />}
    </>
  );
}

function FoundRow({ found: { row, types, proof } }: { found: ProvenRow }) {
  return (
    <div id="row">
      <Facts facts={row.map((cell, at) => [types[at], <Marked text={cell} />])} />
      <details>
        <summary>Its Merkle proof</summary>
        <Copyable text={`[${proof.join()}]`} />
      </details>
    </div>
  );
}
