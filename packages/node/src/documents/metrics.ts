import type { Problem } from "@quorate/api";
import type { MetricsFactory } from "@quorate/core/ports";
import type { DocumentStore } from "@quorate/platform/journals";

interface Sources {
  readonly store: Pick<DocumentStore, "usedBytes" | "bytesMax">;
  readonly problems: () => readonly Problem[];
}

/** Gauges of the node's documents, read at each scrape. */
export function documentMetrics(factory: MetricsFactory, { store, problems }: Sources): void {
  factory.gauge({
    name: "documents_bytes",
    help: "Size of the stored documents and lists, with their indexes. NaN while the store can't be read.",
    collect: () => {
      try {
        return store.usedBytes;
      } catch {
        return Number.NaN;
      }
    },
  });
  factory.gauge({
    name: "documents_quota_bytes",
    help: "The setting documents.bytesMax.",
    collect: () => store.bytesMax,
  });
  factory.gauge({
    name: "document_problems",
    help: "Problems with documents: the store fails, files are missing, or a trustee has sent wrong, endless or slow bytes in the last hour.",
    collect: () => problems().length,
  });
}
