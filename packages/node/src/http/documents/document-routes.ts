import { Readable } from "node:stream";
import { NODE_API, Refusal, type Route, refuse } from "@quorate/api";
import { OCTET_STREAM } from "@quorate/api/internal";
import {
  AssertionError,
  formatValueHex,
  isoTime,
  messageOf,
  parseQuestionName,
  parseValueInput,
  type QuestionName,
  unwrap,
  type Value,
} from "@quorate/core";
import { type Handler, type OpsServer, serve } from "@quorate/platform/http";
import type { DocumentStore, StoredDocument } from "@quorate/platform/journals";
import type { Documents } from "../../documents/documents.ts";
import type { LongWork } from "../../documents/long-work.ts";
import type { Uploads } from "../../documents/uploads.ts";
import { documentJson, formJson, valueJson } from "../../documents/views.ts";

const { routes } = NODE_API;

export interface DocumentContext {
  readonly documents: Documents;
  readonly store: DocumentStore;
  readonly uploads: Uploads;
  readonly work: LongWork;
}

interface ResultRequest {
  readonly params: { readonly name: string };
  readonly query: { readonly waitMs: number };
}

/** The route's contract has checked the name. */
const nameOf = (params: { readonly name: string }): QuestionName =>
  unwrap(parseQuestionName(params.name));

/** Adds the routes for uploads, documents, rows and differences. */
export function addDocumentRoutes(app: OpsServer["app"], context: DocumentContext): void {
  const { documents, store, uploads, work } = context;
  const add = <R extends Route>(route: R, handle: Handler<R>, scope = app): void =>
    serve(scope, route, handle, unavailable);
  const result = (request: ResultRequest, verify: boolean) => {
    const name = nameOf(request.params);
    return work.join(`result ${name} ${verify}`, request.query.waitMs, (progress) =>
      documents.result(name, verify, progress),
    );
  };

  void app.register(async (scope) => {
    // The handler streams the body to the disk, whatever its media type.
    scope.removeAllContentTypeParsers();
    scope.addContentTypeParser("*", (_request, _body, done) => done(null));
    const upload: Handler<typeof routes.upload> = async ({ params, query }, reply, headers) => {
      const length = Number(headers?.["content-length"] ?? 0);
      const body = reply.raw?.req.iterator({ destroyOnReturn: false }) ?? Readable.from([]);
      const bytes = await uploads.write(params.upload, { ...query, length }, body);
      if (!(bytes instanceof Refusal)) return { bytes };
      // Node would have to read the rest of the body to keep the connection.
      if (bytes.status !== 409) reply.header("connection", "close");
      return bytes;
    };
    add(routes.upload, upload, scope);
  });

  add(routes.storeDocument, ({ params, query, body }) =>
    work.join(`store ${params.name} ${JSON.stringify(body)}`, query.waitMs, (progress) =>
      documents.store(nameOf(params), body, progress),
    ),
  );

  add(routes.document, async (request) => {
    const found = await result(request, true);
    return found instanceof Refusal ? found : documentJson(nameOf(request.params), found);
  });

  add(routes.documentFile, async (request, reply) => {
    const found = await result(request, true);
    if (found instanceof Refusal) return found;
    // Another trustee has written these bytes, and the node's web page has the same origin.
    const file = `${request.params.name.replaceAll(":", "_")}.${found.list ? "csv" : "bin"}`;
    reply.header("content-type", OCTET_STREAM);
    reply.header("content-disposition", `attachment; filename="${file}"`);
    reply.header("content-security-policy", "sandbox; default-src 'none'");
    reply.header("x-content-type-options", "nosniff");
    reply.header("content-length", found.content.bytes);
    return Readable.from(chunksOf(store, found), { objectMode: false });
  });

  add(routes.row, async ({ params, query }) => {
    // All rows of a list that is being fetched wait for one work.
    const list = await result({ params, query }, false);
    if (list instanceof Refusal) return list;
    const repair = () => result({ params, query }, true);
    return await documents.row(nameOf(params), list, params.key, repair);
  });

  add(routes.diff, ({ params, query: { value, after, limit, waitMs } }) => {
    if (after !== undefined && value === undefined)
      return refuse("QUERY_INVALID", { why: "after needs the value whose page has given it" });
    const only = value === undefined ? undefined : parseValueInput(value, 256);
    if (only?.ok === false) return refuse("QUERY_INVALID", { why: only.error.message });
    const page = { value: only?.value, after, limit };
    return work.join(`diff ${params.name} ${value} ${after} ${limit}`, waitMs, (progress) =>
      documents.diff(nameOf(params), page, progress),
    );
  });

  add(routes.documents, ({ query: { after, limit } }) => {
    const found = store.listUses({
      after: after === undefined ? after : useIn(after),
      limit: limit + 1,
    });
    const last = found.length > limit ? found[limit - 1] : undefined;
    return {
      documents: found.slice(0, limit).map((use) => ({
        name: use.name,
        ...valueJson(use.value),
        ...formJson(use.form),
        role: documents.roleOf(use),
        bytes: store.get(use)?.content.bytes ?? null,
        storedAt: isoTime(use.atMs),
      })),
      usedBytes: store.usedBytes,
      bytesMax: store.bytesMax,
      next: last === undefined ? null : `${last.name}@${formatValueHex(last.value)}`,
    };
  });

  add(routes.deleteDocuments, async ({ params }) => {
    const uses = store.usesOf(nameOf(params));
    for (const use of uses) store.dropUse(use);
    await store.sync();
    return { deleted: uses.length };
  });
}

function useIn(cursor: string): { readonly name: QuestionName; readonly value: Value } {
  const [name, value] = cursor.split("@");
  return { name: unwrap(parseQuestionName(name)), value: unwrap(parseValueInput(value, 256)) };
}

/** If the file changes during a download, the answer ends short of its stated length. */
async function* chunksOf(store: DocumentStore, document: StoredDocument): AsyncGenerator<Buffer> {
  for (const index of document.content.chunks.keys()) {
    const chunk = await store.readChunk(document, index);
    if (chunk === null) throw new Error("a document was damaged or deleted during its download");
    yield chunk;
  }
}

function unavailable(error: unknown): Refusal {
  if (error instanceof AssertionError) throw error;
  return refuse("DOCUMENTS_UNAVAILABLE", { why: messageOf(error) });
}
