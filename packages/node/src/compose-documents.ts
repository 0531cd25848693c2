import { attemptId, type QuestionName, type Value, valueBitsOf } from "@quorate/core";
import type { QuestionStore } from "@quorate/core/ports";
import type { TrusteeNode } from "@quorate/engine";
import { DocumentStore, documentsPathOf } from "@quorate/platform/journals";
import type { NodeSettings } from "@quorate/platform/settings";
import type { QuestionValues } from "./documents/cluster.ts";
import { type DocumentPorts, wireDocuments } from "./documents/wire-documents.ts";

interface Sources {
  readonly node: Pick<TrusteeNode, "questions" | "results" | "set">;
  readonly questionStore: Pick<QuestionStore, "recordsOf">;
}

/** Gives the documents their store, and their view of a node that has started. */
export function composeDocuments(
  settings: NodeSettings,
  sources: Sources,
  ports: Omit<DocumentPorts, "cluster" | "store">,
): ReturnType<typeof wireDocuments> {
  const { node } = sources;
  const { bytesMax } = settings.documents;
  const directory = documentsPathOf(settings.journalFile);
  return wireDocuments({
    ...ports,
    store: new DocumentStore(directory, { cluster: settings.charter, bytesMax }),
    cluster: {
      factsOf: (name) => factsOf(name, settings.nodeId, sources),
      peers: () => node.set.trustees.filter(({ nodeId }) => nodeId !== settings.nodeId),
      valueBits: () => valueBitsOf(node.set),
    },
  });
}

function factsOf(name: QuestionName, self: string, sources: Sources): QuestionValues {
  const question = sources.node.questions.get(name);
  if (question === null)
    return { ...unaskedResult(name, sources), own: null, changedAtMs: 0, values: new Map() };
  const others = question.trustees.flatMap(({ nodeId, value }) =>
    nodeId === self || value === null ? [] : [[nodeId, value] as const],
  );
  return {
    own: question.value,
    result: question.result?.value ?? null,
    isOpen: question.state === "waiting" || question.state === "disputed",
    changedAtMs: question.changedAtMs,
    values: new Map(others),
  };
}

/** A node also serves the results of questions that its own backend has not asked. */
function unaskedResult(
  name: QuestionName,
  { node, questionStore }: Sources,
): { readonly result: Value | null; readonly isOpen: boolean } {
  const [record] = questionStore.recordsOf(name);
  if (record === undefined) return { result: null, isOpen: false };
  const isLost = node.results.mayHaveLost(attemptId(name, record.attempt), record.value);
  return { result: isLost ? null : record.value, isOpen: isLost };
}
