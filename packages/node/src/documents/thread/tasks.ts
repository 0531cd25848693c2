// The work that would block a node's main thread. Arguments and results are plain data.

import { createReadStream } from "node:fs";
import type { DocumentComparison } from "@quorate/api";
import {
  err,
  type ListSummary,
  type ListType,
  ok,
  parseValueInput,
  type Result,
  unwrap,
} from "@quorate/core";
import {
  countDifferences,
  diffDocuments,
  differingRows,
  type DocumentDiff,
  hashList,
  type ListOptions,
  saveList,
  whyTooManyRows,
} from "@quorate/platform/files/lists";
import { type HashAlgorithm, hashFile, InputError } from "@quorate/platform/files/votes";
import {
  type DocumentFacts,
  type DocumentKey,
  type DocumentPaths,
  sealFile,
} from "@quorate/platform/journals";
import { listForm } from "../form.ts";

/** Reports how far a task is, in a sentence for people. */
export type Progress = (text: string) => void;

/** A draft whose value is known, and whose files are on the disk. */
export interface Hashed extends DocumentKey {
  readonly facts: DocumentFacts;
}

export type ListReading = Omit<ListOptions, "signal" | "onProgress">;

interface Pair {
  readonly here: DocumentPaths;
  readonly there: DocumentPaths;
  readonly after: string | undefined;
  readonly limit: number;
}

type ListPage = Omit<Extract<DocumentComparison["difference"], { kind: "list" }>, "kind"> & {
  readonly next: string | null;
};

const filesOf = ({ path, indexPath }: DocumentPaths) => ({ listPath: path, indexPath });

const reporting = (progress: Progress): Pick<ListOptions, "onProgress"> => ({
  onProgress: ({ step, rows }) => progress(`${step} the list: ${rows} rows`),
});

async function sealList(draft: DocumentPaths, summary: ListSummary): Promise<Hashed> {
  const { root, types, count: rows, totals } = summary;
  const list = { index: await sealFile(draft.indexPath), rows, totals };
  const facts = { content: await sealFile(draft.path), list };
  return { value: unwrap(parseValueInput(root, 256)), form: listForm(types), facts };
}

export const TASKS = {
  hashDocument: async (
    { draft, algorithm }: { draft: DocumentPaths; algorithm: HashAlgorithm },
    progress: Progress,
  ): Promise<Result<Hashed, string>> => {
    progress("hashing the document");
    try {
      const digest = await hashFile(createReadStream(draft.path), algorithm);
      const facts = { content: await sealFile(draft.path), list: null };
      return ok({ value: unwrap(parseValueInput(digest, 256)), form: algorithm, facts });
    } catch (error) {
      if (error instanceof InputError) return err(error.message);
      throw error;
    }
  },

  /** Reads a backend's file, and writes its canonical form and index to the draft. */
  readList: async (
    { source, draft, reading }: { source: string; draft: DocumentPaths; reading: ListReading },
    progress: Progress,
  ): Promise<Result<Hashed, string>> => {
    const options = { ...reading, ...reporting(progress) };
    const excess = await whyTooManyRows(source, reading);
    if (excess !== null) return err(excess);
    const saved = await saveList(createReadStream(source), filesOf(draft), options);
    return saved.ok ? ok(await sealList(draft, saved.value)) : err(saved.error.join("\n"));
  },

  /** Checks a peer's list in the canonical form, and writes its index. */
  hashList: async (
    { draft, types }: { draft: DocumentPaths; types: readonly ListType[] },
    progress: Progress,
  ): Promise<Result<Hashed, string>> => {
    const options = { types, indexPath: draft.indexPath, ...reporting(progress) };
    const hashed = await hashList(createReadStream(draft.path), options);
    return hashed.ok ? ok(await sealList(draft, hashed.value)) : hashed;
  },

  /** Only the first page has the counts, because they take a pass over both lists. */
  diffLists: async ({ here, there, after, limit }: Pair, progress: Progress): Promise<ListPage> => {
    const both = [filesOf(here), filesOf(there)] as const;
    const counts =
      after === undefined ? await countDifferences(...both, reporting(progress)) : null;
    const page = { limit, ...(after !== undefined && { after }) };
    return { counts, ...(await differingRows(...both, page)) };
  },

  diffDocuments: (
    { here, there, after, limit }: Pair,
    progress: Progress,
  ): Promise<DocumentDiff> => {
    progress("comparing the documents");
    return diffDocuments(here.path, there.path, { offset: Number(after ?? 0), limit });
  },
};
