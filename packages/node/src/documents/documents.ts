import {
  type DocumentComparison,
  type DocumentDiff,
  type ProvenRow,
  Refusal,
  refuse,
  type StoredDocument as StoredJson,
} from "@quorate/api";
import type { DocumentRequest } from "@quorate/api/internal";
import {
  err,
  formatValue,
  formatValueHex,
  messageOf,
  PAYOUT_TYPES,
  parseCell,
  parseListTypes,
  type QuestionName,
  type Result,
  type Value,
} from "@quorate/core";
import type { Clock } from "@quorate/core/ports";
import { findRow } from "@quorate/platform/files/lists";
import type {
  DocumentForm,
  DocumentPaths,
  DocumentStore,
  DocumentUse,
  StoredDocument,
} from "@quorate/platform/journals";
import { describeForm, typesOf } from "./form.ts";
import type { Fetched, Fetcher } from "./peers/fetcher.ts";
import { type Cluster, trusteesWith, type QuestionValues } from "./cluster.ts";
import type { Shelf } from "./shelf.ts";
import type { TaskThreads } from "./thread/task-threads.ts";
import type { Hashed, Progress } from "./thread/tasks.ts";
import type { Uploads } from "./uploads.ts";
import { documentJson, valueJson } from "./views.ts";

export interface DocumentsDependencies {
  readonly clock: Clock;
  readonly cluster: Cluster;
  readonly store: DocumentStore;
  readonly shelf: Shelf;
  readonly fetcher: Fetcher;
  readonly threads: TaskThreads;
  readonly uploads: Uploads;
}

export interface DiffPage {
  /** Compares with this value alone. */
  readonly value: Value | undefined;
  readonly after: string | undefined;
  readonly limit: number;
}

const GIVE_AGAIN = 'give the file again with "quorate ask" and --document or --list';

/**
 * What a backend or a reader can do with documents. Each method may take minutes, and throws if the
 * store fails.
 */
export class Documents {
  readonly #deps: DocumentsDependencies;

  constructor(dependencies: DocumentsDependencies) {
    this.#deps = dependencies;
  }

  /** Computes an upload's value, and stores it if there is room. It does not give the value. */
  async store(
    name: QuestionName,
    request: DocumentRequest,
    progress: Progress,
  ): Promise<StoredJson | Refusal> {
    const { cluster, store, uploads } = this.#deps;
    const upload = await uploads.take(request.upload, request.bytes);
    if (upload instanceof Refusal) return upload;
    const draft = request.kind === "list" ? store.newDraft() : upload;
    try {
      if (cluster.valueBits() === 64) {
        const why = `a ${request.kind}'s value is too wide for this 64-bit cluster, and needs one created with --value-bits 256`;
        return refuse("DOCUMENT_INVALID", { why });
      }
      const hashed = await this.#hash(upload, draft, request, progress);
      if (!hashed.ok) return refuse("DOCUMENT_INVALID", { why: hashed.error });
      // The backend needs the value even if the catalog fails.
      const missing = await this.#keepGiven(name, { ...hashed.value, draft }).catch(messageOf);
      return { ...documentJson(name, { ...hashed.value, ...hashed.value.facts }), missing };
    } finally {
      await Promise.all([store.discard(upload), store.discard(draft)]);
    }
  }

  /** The document of a question's result. @param verify whether to read all of a stored copy */
  async result(
    name: QuestionName,
    verify: boolean,
    progress: Progress,
  ): Promise<StoredDocument | Refusal> {
    const facts = this.#deps.cluster.factsOf(name);
    if (facts.result === null) return refuse("RESULT_UNKNOWN", { name });
    const found = await this.#obtain(name, facts, facts.result, { verify, progress });
    if (found.ok) return found.value;
    const why = `this node lacks the document of the result of ${name} (${found.error}). A trustee that has the file can ${GIVE_AGAIN}`;
    return refuse("DOCUMENT_MISSING", { why });
  }

  /**
   * One row of a result's list. Its proof shows whether the few bytes that were read are intact.
   * @param repair gets a copy of the list that is verified in full
   */
  async row(
    name: QuestionName,
    list: StoredDocument,
    key: string,
    repair: () => Promise<StoredDocument | Refusal>,
  ): Promise<ProvenRow | Refusal> {
    const types = typesOf(list.form);
    if (types === null) return refuse("NOT_A_LIST", { name });
    const find = ({ path: listPath, indexPath }: StoredDocument) =>
      findRow({ listPath, indexPath }, { root: formatValueHex(list.value), types, key });
    // Damage can also look like a newer format. If the file is intact, the second try says so.
    let found = await find(list).catch(() => null);
    if (found === null || (!found.ok && found.error.kind === "damaged")) {
      const repaired = await repair();
      if (repaired instanceof Refusal) return repaired;
      found = await find(repaired);
    }
    if (!found.ok) {
      if (found.error.kind === "bad-key") return refuse("PATH_INVALID", { why: found.error.why });
      throw new Error(`the list of ${name} gives no valid proof: ${found.error.why}`);
    }
    if (found.value === null) return refuse("ROW_UNKNOWN", { name, key });
    return { name, ...valueJson(list.value), types, ...found.value };
  }

  /** A use's role now. The store learns of a result only at the next sweep or read. */
  roleOf({ name, value, role }: DocumentUse): DocumentUse["role"] {
    return role === "given" && this.#deps.cluster.factsOf(name).result === value ? "result" : role;
  }

  /** Compares this trustee's document with that of each other value. */
  async diff(
    name: QuestionName,
    page: DiffPage,
    progress: Progress,
  ): Promise<DocumentDiff | Refusal> {
    const facts = this.#deps.cluster.factsOf(name);
    const { own, result } = facts;
    if (own === null) return refuse("QUESTION_UNKNOWN", { name });
    const how = { verify: true, progress };
    const here = await this.#obtain(name, facts, own, how);
    if (!here.ok) {
      const why = `this node lacks the document of its own value ${formatValue(own)} for ${name} (${here.error}). To compare, ${GIVE_AGAIN}`;
      return refuse("DOCUMENT_MISSING", { why });
    }
    if (page.after !== undefined && !isCursorOf(here.value.form, page.after))
      return refuse("QUERY_INVALID", { why: "after must be the `next` of the previous page" });
    const known = new Set([...(result === null ? [] : [result]), ...facts.values.values()]);
    const values = page.value === undefined ? [...known] : [page.value];
    const others: DocumentComparison[] = [];
    for (const value of values.filter((one) => one !== own))
      others.push({
        ...valueJson(value),
        trustees: trusteesWith(facts, value),
        isResult: value === result,
        ...(await this.#compare(name, facts, here.value, { ...page, value }, progress)),
      });
    return { here: documentJson(name, here.value), others };
  }

  async #compare(
    name: QuestionName,
    facts: QuestionValues,
    here: StoredDocument,
    { value, after, limit }: DiffPage & { readonly value: Value },
    progress: Progress,
  ): Promise<Pick<DocumentComparison, "document" | "difference" | "failure" | "next">> {
    const { clock, fetcher, shelf, store, threads } = this.#deps;
    const failed = (failure: string) => ({ document: null, difference: null, failure, next: null });
    const otherForm = (form: DocumentForm): string =>
      `${describeForm(form)}, and this trustee's is ${describeForm(here.form)}`;
    const stored = store.useOf(name, value);
    if (stored !== null && stored.role !== "compared" && stored.form !== here.form)
      return failed(`its file is ${otherForm(stored.form)}`);
    const use: DocumentUse = {
      name,
      value,
      form: here.form,
      role: "compared",
      atMs: clock.nowMs(),
    };
    const sources = trusteesWith(facts, value);
    const obtained = await shelf.obtain(use, { verify: true, sources, progress });
    if (!obtained.ok) {
      const forms = await fetcher.askForms(name, value);
      const other = forms.find(({ form }) => form !== here.form);
      return failed(
        other === undefined
          ? `its file can't be fetched (${obtained.error})`
          : `according to ${other.trustees.join(", ")}, its file is ${otherForm(other.form)}`,
      );
    }
    const there = obtained.value;
    const found = { document: documentJson(name, there), failure: null };
    const pair = { here: pathsOf(here), there: pathsOf(there), after, limit };
    const work = { bytes: here.content.bytes + there.content.bytes, progress };
    if (here.list !== null) {
      const { next, ...rows } = await threads.run("diffLists", pair, work);
      return { ...found, difference: { kind: "list", ...rows }, next };
    }
    const lines = await threads.run("diffDocuments", pair, work);
    if (lines.kind === "equal") throw new Error("two equal documents have different hashes");
    if (lines.kind === "binary") {
      const { kind, firstDifferenceAt } = lines;
      return { ...found, difference: { kind, firstDifferenceAt }, next: null };
    }
    const { next, ...difference } = lines;
    return { ...found, difference, next: next?.toString() ?? null };
  }

  /** Gets the document of this trustee's value, or of the result. */
  async #obtain(
    name: QuestionName,
    facts: QuestionValues,
    value: Value,
    how: { readonly verify: boolean; readonly progress: Progress },
  ): Promise<Result<StoredDocument, string>> {
    const form = await this.#formOf(name, value, how.progress);
    if (form === null)
      return err(
        `its backend gave no such file, and fewer than ${this.#witnessesNeeded} trustees say which kind of file the value has`,
      );
    const { clock, shelf } = this.#deps;
    const role = value === facts.result ? "result" : "given";
    const use: DocumentUse = { name, value, form, role, atMs: clock.nowMs() };
    return await shelf.obtain(use, { ...how, sources: trusteesWith(facts, value) });
  }

  /**
   * A value does not bind its form: a root's two children would pass as a document, and its rows as
   * those of other types. So the form comes from this node's backend, if it has given that very value,
   * or else from f + 1 trustees.
   */
  async #formOf(
    name: QuestionName,
    value: Value,
    progress: Progress,
  ): Promise<DocumentForm | null> {
    const { fetcher, store } = this.#deps;
    const known = store.useOf(name, value);
    // A comparison has only tried this trustee's form.
    if (known !== null && known.role !== "compared") return known.form;
    progress("asking the other trustees for the file");
    const [named] = await fetcher.askForms(name, value);
    return named !== undefined && named.trustees.length >= this.#witnessesNeeded
      ? named.form
      : null;
  }

  /** f + 1, where f is less than a third of the trustees. One trustee is never enough. */
  get #witnessesNeeded(): number {
    return Math.max(2, Math.floor(this.#deps.cluster.peers().length / 3) + 1);
  }

  /** @returns why the file is not kept, or null */
  async #keepGiven(name: QuestionName, fetched: Fetched): Promise<string | null> {
    const { clock, shelf, store } = this.#deps;
    const { value, form } = fetched;
    const use: DocumentUse = { name, value, form, role: "given", atMs: clock.nowMs() };
    const kept = await shelf.keep(use, fetched);
    if (kept.ok) return null;
    shelf.note(use);
    await store.sync();
    return kept.error;
  }

  async #hash(
    upload: DocumentPaths,
    draft: DocumentPaths,
    request: DocumentRequest,
    progress: Progress,
  ): Promise<Result<Hashed, string>> {
    const { threads } = this.#deps;
    const work = { bytes: request.bytes, progress };
    if (request.kind === "document") {
      const { algorithm = "sha256" } = request;
      return await threads.run("hashDocument", { draft, algorithm }, work);
    }
    const { columns, decimals, asWritten, isPipe } = request;
    const types = parseListTypes(request.types ?? PAYOUT_TYPES);
    if (!types.ok) return types;
    const reading = { types: types.value, columns, decimals, asWritten, isPipe };
    return await threads.run("readList", { source: upload.path, draft, reading }, work);
  }
}

const pathsOf = ({ path, indexPath }: DocumentPaths): DocumentPaths => ({ path, indexPath });

/** A list's cursor is a key, and a document's is a number of lines. */
function isCursorOf(form: DocumentForm, after: string): boolean {
  const [keyType] = typesOf(form) ?? [];
  return keyType === undefined ? /^\d{1,9}$/.test(after) : parseCell(keyType, after).ok;
}
