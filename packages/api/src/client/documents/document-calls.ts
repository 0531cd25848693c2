import {
  DOCUMENT_BYTES_MAX,
  type DocumentDiff,
  type DocumentView,
  type ProvenRow,
  type StoredDocument,
} from "../../documents/document.ts";
import { DOCUMENT_ROUTES as routes } from "../../documents/document-routes.ts";
import type { Answer, Route } from "../../route.ts";
import { checkName } from "../questions/given-value.ts";
import { ApiError, type Call, type CallOptions, type connect, type Query } from "../request.ts";
import { type RetryOptions, retry } from "../retry.ts";

/** A file's content. Node's `fs.openAsBlob` gives a Blob that is read only as it is sent. */
export type FileContent = Blob | Uint8Array | string;
/** A list: the content of a CSV or JSON Lines file, or its rows. */
export type ListContent = FileContent | readonly (readonly (string | bigint | boolean)[])[];

export interface ProgressOptions extends RetryOptions {
  /** Called during long work, with a sentence for people. */
  readonly onProgress?: ((text: string) => void) | undefined;
}

export interface DocumentOptions extends ProgressOptions {
  /** The hash that becomes the value. By default, sha256. */
  readonly algorithm?: "sha256" | "keccak256" | undefined;
}

export interface ListOptions extends ProgressOptions {
  /** The static Solidity type of each column. By default, address and uint256. */
  readonly types?: readonly string[] | undefined;
  /** The columns to take, by their names in the file's header. */
  readonly columns?: readonly string[] | undefined;
  /**
   * Converts amounts such as 1.5 to base units. One that would be rounded is refused. If several
   * columns after the key hold integers, give a number for each.
   */
  readonly decimals?: number | readonly number[] | undefined;
  /** As the command line's `--as-written`. */
  readonly asWritten?: boolean | undefined;
  /** Refuses a last line without its end, because the program that wrote it may have died. */
  readonly isPipe?: boolean | undefined;
}

type DiffQuery = Omit<Query<typeof routes.diff>, "waitMs">;

/** A node allows 10 s for a request, so a part of this size needs half a megabit a second. */
const PART_BYTES = 512 * 1_024;
/** How long a request waits for the node's work, and so how often progress is reported, in ms. */
const POLL_MS = 2_000;
/** A node that restarts loses the upload. It is sent this many times at most. */
const UPLOADS_MAX = 3;
/** Timeout for a whole download, in ms. It allows for the largest document at a megabit a second. */
const DOWNLOAD_MS = 1_200_000;

const hasCode = (error: unknown, code: string): error is ApiError =>
  error instanceof ApiError && error.code === code;

/** The calls of a node's client that concern documents and lists. */
export function documentCalls(server: ReturnType<typeof connect>) {
  /** Repeats a request while the node works on it. That time does not count against `retryMs`. */
  const whenDone = async <T>(call: () => Promise<T>, options: ProgressOptions): Promise<T> => {
    const poll = (): Promise<{ done: T } | ApiError> =>
      call().then(
        (done) => ({ done }),
        (error: unknown) => (hasCode(error, "DOCUMENT_PENDING") ? error : Promise.reject(error)),
      );
    for (;;) {
      const outcome = await retry(poll, options);
      if (!(outcome instanceof ApiError)) return outcome.done;
      options.onProgress?.(outcome.message);
    }
  };
  const askWhenDone = async <R extends Route>(
    route: R,
    name: string,
    call: Call,
    options: ProgressOptions,
  ): Promise<Answer<R>> => {
    checkName(name);
    return await whenDone(() => server.ask(route, polling(name, call, options)), options);
  };
  const send = async (file: Blob, options: ProgressOptions): Promise<string> => {
    const upload = crypto.randomUUID();
    let offset = 0;
    do {
      const body = new Uint8Array(await file.slice(offset, offset + PART_BYTES).arrayBuffer());
      const call = { signal: options.signal, params: { upload }, query: { offset }, body };
      await retry(() => server.ask(routes.upload, call), options);
      offset += body.length;
      options.onProgress?.(`sending the file: ${Math.floor((100 * offset) / (file.size || 1))}%`);
    } while (offset < file.size);
    return upload;
  };
  const store = async (
    name: string,
    content: FileContent,
    form: object,
    options: ProgressOptions,
  ): Promise<StoredDocument> => {
    checkName(name);
    const file = blobOf(content);
    for (let uploads = 1; ; uploads++)
      try {
        const body = { ...form, upload: await send(file, options), bytes: file.size };
        return await askWhenDone(routes.storeDocument, name, { body }, options);
      } catch (error) {
        if (!hasCode(error, "UPLOAD_INCOMPLETE") || uploads === UPLOADS_MAX) throw error;
      }
  };
  return {
    /**
     * Stores a question's document at this node, and resolves with its hash as `value`. Pass that to
     * `ask` or `give`. Every unbanned trustee can fetch the document. Idempotent.
     * @example
     * ```ts
     * import { openAsBlob } from "node:fs";
     * import { createNodeClient } from "quorate/client";
     *
     * const node = createNodeClient({ url: "http://127.0.0.1:7701", token: process.env.TOKEN });
     * const { value } = await node.storeDocument("report-7", await openAsBlob("report.json"));
     * await node.ask("report-7", value);
     * ```
     */
    storeDocument: (name: string, content: FileContent, options: DocumentOptions = {}) =>
      store(name, content, { kind: "document", algorithm: options.algorithm }, options),
    /**
     * Stores a question's list at this node, and resolves with its Merkle root as `value`. Pass that
     * to `ask` or `give`. Every unbanned trustee can fetch the list. Idempotent.
     * @example
     * ```ts
     * import { createNodeClient } from "quorate/client";
     *
     * const node = createNodeClient({ url: "http://127.0.0.1:7701", token: process.env.TOKEN });
     * const rows = [["0x70997970c51812dc3a010c7d01b50e0d17dc79c8", 1_500n]];
     * const { value } = await node.storeList("payout-7", rows);
     * await node.ask("payout-7", value);
     * ```
     */
    storeList: async (name: string, content: ListContent, options: ListOptions = {}) => {
      const { types, columns, decimals, asWritten, isPipe } = options;
      const form = { kind: "list", types, columns, decimals, asWritten, isPipe };
      return await store(name, isRows(content) ? jsonLinesOf(content) : content, form, options);
    },
    /** What a result's document is: its kind, size, and for a list its rows and totals. */
    document: (name: string, options: ProgressOptions = {}): Promise<DocumentView> =>
      askWhenDone(routes.document, name, {}, options),
    /** A result's document, or its list in the canonical form. The node has verified it. */
    documentFile: async (name: string, options: ProgressOptions = {}): Promise<Blob> => {
      checkName(name);
      const call = { ...polling(name, {}, options), waitMs: DOWNLOAD_MS };
      return await whenDone(() => server.download(routes.documentFile, call), options);
    },
    /**
     * One row of a result's list with its Merkle proof, or null if the list has no such key.
     * @example
     * ```ts
     * import { createNodeClient } from "quorate/client";
     *
     * const node = createNodeClient({ url: "http://127.0.0.1:7701", token: process.env.TOKEN });
     * const found = await node.row("payout-7", "0x70997970c51812dc3a010c7d01b50e0d17dc79c8");
     * console.log(found?.row, found?.proof);
     * ```
     */
    row: async (name: string, key: string, options: ProgressOptions = {}) => {
      // Such a key could change the request's path.
      if (/^\.*$/.test(key)) throw new TypeError("a key must be a row's first cell");
      return await askWhenDone(routes.row, name, { params: { key } }, options).then(
        (found): ProvenRow | null => found,
        (error: unknown) => (hasCode(error, "ROW_UNKNOWN") ? null : Promise.reject(error)),
      );
    },
    /** The rows or lines in which each other value's document differs from this trustee's. */
    diff: (name: string, query: DiffQuery = {}, options: ProgressOptions = {}) =>
      askWhenDone(routes.diff, name, { query }, options) satisfies Promise<DocumentDiff>,
    /** A page of the documents that this node stores, and its quota. */
    documents: (query: Query<typeof routes.documents> = {}, options?: CallOptions) =>
      server.ask(routes.documents, { ...options, query }),
    /** Deletes this node's documents of a question. Idempotent. */
    deleteDocuments: async (name: string, options?: CallOptions) => {
      checkName(name);
      return await server.ask(routes.deleteDocuments, { ...options, params: { name } });
    },
  };
}

function polling(name: string, call: Call, { signal }: CallOptions): Call {
  const query = { ...call.query, waitMs: POLL_MS };
  return { ...call, signal, params: { ...call.params, name }, query, waitMs: POLL_MS };
}

/** @throws TypeError for anything else, which a Blob would turn into text such as "[object Object]" */
function blobOf(content: FileContent): Blob {
  const isBytes = typeof content === "string" || content instanceof Uint8Array;
  if (!isBytes && !(content instanceof Blob))
    throw new TypeError("a file's content must be a Blob, a Uint8Array or a string");
  const file = isBytes ? new Blob([content as string | Uint8Array<ArrayBuffer>]) : content;
  if (file.size <= DOCUMENT_BYTES_MAX) return file;
  throw new RangeError(
    `the file has ${file.size} bytes, and a node takes at most ${DOCUMENT_BYTES_MAX}: nothing was sent`,
  );
}

const isRows = (content: ListContent): content is Exclude<ListContent, FileContent> =>
  Array.isArray(content);

/** @throws TypeError for a number that floating point may have rounded already */
function jsonLinesOf(rows: Exclude<ListContent, FileContent>): string {
  const lines = rows.map((row, at) =>
    JSON.stringify(row, (_key, cell: unknown) => {
      if (typeof cell === "number" && !Number.isSafeInteger(cell))
        throw new TypeError(
          `row ${at + 1}: the number ${cell} is not a safe integer, so it may be rounded, and nothing was sent. Give a bigint or a string`,
        );
      return typeof cell === "bigint" ? String(cell) : cell;
    }),
  );
  return lines.map((line) => `${line}\n`).join("");
}
