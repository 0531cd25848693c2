import { createReadStream } from "node:fs";
import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { DocumentPage, DocumentView, NodeClient } from "@quorate/api";
import { parseListTypes } from "@quorate/core";
import { hashList, writePublishedList } from "@quorate/platform/files/lists";
import { nodeClientFrom } from "../../shell/clients.ts";
import { argument, command, group, toggle } from "../../shell/command.ts";
import { requireConsent } from "../../shell/consent.ts";
import { CliError, must } from "../../shell/failure.ts";
import { NODE } from "../../shell/options.ts";
import { fields, table } from "../../shell/table.ts";
import type { Output } from "../../shell/terminal.ts";
import { listProgress, NAME, withProgress } from "./calls.ts";
import { describeDocument } from "./render.ts";
import { root } from "./root.ts";
import { row } from "./row.ts";

const FETCHES = "If the node lacks the file, or finds it damaged, it first fetches it from a peer.";

const list = command({
  about: "list the documents and lists that this node stores, and its quota",
  inputs: { node: NODE },
  examples: ["quorate documents list"],
  notes: `A result's document stays until you delete it. Another one that this trustee has given goes 30 days
after its question has ended, and one that was fetched for \`quorate diff\` after a day.`,
  run: async ({ node }, out) => {
    const client = nodeClientFrom(node);
    const documents: DocumentPage["documents"][number][] = [];
    let page: DocumentPage | undefined;
    do {
      page = await client.documents({ after: page?.next ?? undefined, limit: 1_000 });
      documents.push(...page.documents);
    } while (page.next !== null);
    const { usedBytes, bytesMax } = page;
    const rows = documents.map(({ name, kind, role, bytes, valueHex }) => [
      name,
      kind,
      role,
      String(bytes ?? "missing"),
      valueHex,
    ]);
    const listed = table(["NAME", "KIND", "ROLE", "BYTES", "VALUE"], rows, out.dataStyle.dim);
    const quota = `the store has ${usedBytes} of at most ${bytesMax} bytes`;
    out.answer(
      { documents, usedBytes, bytesMax },
      rows.length === 0 ? quota : `${listed}\n${quota}`,
    );
  },
});

const show = command({
  about: "show what a result's document is: its size, and a list's rows and totals",
  inputs: { name: NAME, node: NODE },
  examples: [
    "quorate documents show payout-7",
    "quorate documents show payout-7 --json | jq -r '.totals[1]'",
  ],
  notes: FETCHES,
  run: async ({ name, node }, out) => {
    const document = await nodeClientFrom(node).document(name, withProgress(out));
    out.answer(document, renderDocument(document));
  },
});

const save = command({
  about: "save a result's document, or its list in the canonical form, to a file",
  inputs: { name: NAME, file: argument("<file>", "where to save it"), node: NODE },
  examples: ["quorate documents save report-7 report.pdf"],
  notes: FETCHES,
  run: async ({ name, file, node }, out) => {
    const document = await download(nodeClientFrom(node), name, file, out);
    out.answer({ ...document, file }, renderDocument(document, ["file", file]));
  },
});

const publish = command({
  about: "write a result's list and its proofs as files for a static web host",
  inputs: {
    name: NAME,
    directory: argument("<directory>", "where to write them; use one for each question"),
    node: NODE,
  },
  examples: ["quorate documents publish payout-7 site/payout-7"],
  notes: `A recipient downloads two small files, and needs no node: see \`quorate documents row --from\`.
The host needs no trust, because a reader verifies its row against the chain.`,
  run: async ({ name, directory, node }, out) => {
    await using scratch = await mkdtempDisposable(join(tmpdir(), "quorate-list-"));
    const files = { listPath: join(scratch.path, "list"), indexPath: join(scratch.path, "index") };
    const document = await download(nodeClientFrom(node), name, files.listPath, out);
    if (document.types === null)
      throw new CliError(
        `the result of ${name} is a document, and has no rows, so nothing was written. Publish its file as it is: quorate documents save ${name} FILE`,
      );
    const types = must(parseListTypes(document.types));
    const work = listProgress(out);
    const wanted = { types, root: document.valueHex, indexPath: files.indexPath, ...work };
    const summary = must(await hashList(createReadStream(files.listPath), wanted));
    await writePublishedList(files, directory, { summary, name, ...work });
    out.answer({ ...document, directory }, renderDocument(document, ["files", directory]));
  },
});

const remove = command({
  about: "delete this node's documents of a question",
  inputs: {
    name: NAME,
    yes: toggle("-y, --yes", "delete them without being asked or refused"),
    node: NODE,
  },
  examples: ["quorate documents delete payout-7"],
  notes: "The value and the result stay.",
  run: async ({ name, yes, node }, out) => {
    if (!yes) {
      const risk = `The chain has only the value of ${name}. If no other trustee and no static host has its file, that is lost, and with a list the recipients' proofs.`;
      const question = `Delete the documents of ${name}?`;
      await requireConsent({ risk, question, undone: "nothing was deleted", flag: "--yes" }, out);
    }
    const { deleted } = await nodeClientFrom(node).deleteDocuments(name);
    out.answer({ name, deleted }, `documents of ${name} deleted at this node: ${deleted}`);
  },
});

export const COMMANDS = {
  documents: group({ list, show, save, row, root, publish, delete: remove }),
};

/** Writes the file only once all of it has arrived. */
async function download(
  client: NodeClient,
  name: string,
  path: string,
  out: Output,
): Promise<DocumentView> {
  const options = withProgress(out);
  const document = await client.document(name, options);
  const file = await client.documentFile(name, options);
  if (file.size !== document.bytes)
    throw new CliError(`only ${file.size} of ${document.bytes} bytes have arrived: try again`);
  await writeFile(path, file.stream());
  return document;
}

function renderDocument(document: DocumentView, ...more: (readonly [string, string])[]): string {
  return fields([
    ["question", document.name],
    ["value", document.valueHex],
    ["content", describeDocument(document)],
    ...more,
  ]);
}
