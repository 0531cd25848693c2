import { type Problem, problemOf } from "@quorate/api";
import { messageOf } from "@quorate/core";
import type { Clock, Logger, MetricsFactory, PeerRequests } from "@quorate/core/ports";
import { Job, type JobPlan, type Options, type Problems, runTogether } from "@quorate/core/runtime";
import type { DocumentStore } from "@quorate/platform/journals";
import type { Cluster } from "./cluster.ts";
import { Documents } from "./documents.ts";
import { Keeper } from "./keeper.ts";
import { LongWork } from "./long-work.ts";
import { documentMetrics } from "./metrics.ts";
import { Fetcher } from "./peers/fetcher.ts";
import { answerPeer } from "./peers/protocol.ts";
import { Shelf } from "./shelf.ts";
import { TaskThreads } from "./thread/task-threads.ts";
import { Uploads } from "./uploads.ts";

/** The intervals of the two jobs, in ms. */
const EVERY_MS = { sweep: 3_600_000, refetch: 10_000 };
const NAMED_MAX = 5;

export interface DocumentPorts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: MetricsFactory;
  readonly problems: Problems;
  readonly cluster: Cluster;
  readonly requests: PeerRequests;
  readonly store: DocumentStore;
  /** The file that a worker thread runs. It must call `runDocumentThread`. */
  readonly program: string;
}

/**
 * Creates and connects the parts that handle documents. Nothing is opened before `open`.
 *
 *     routes → work → documents ─┬→ uploads
 *                                └→ shelf ─┬→ store ← answerPeer ← peers
 *                         keeper ───↑      └→ fetcher → peers
 */
export function wireDocuments(ports: DocumentPorts) {
  const { clock, requests, store } = ports;
  const stopping = new AbortController();
  const threads = new TaskThreads(ports.program);
  const fetcher = new Fetcher({ ...ports, threads, signal: stopping.signal });
  const shelf = new Shelf({ ...ports, fetcher });
  const uploads = new Uploads(store, clock);
  const documents = new Documents({ ...ports, shelf, fetcher, threads, uploads });
  const work = new LongWork(clock);
  const keeper = new Keeper({ ...ports, shelf });
  requests.listen((_peer, request) => answerPeer(store, request));

  /** Never rejects: a node votes without its documents, and `store.failure` has the cause. */
  const open = (): Promise<void> => store.open().catch(() => {});
  const problems = (): Problem[] => {
    try {
      return [...problemsOfStore(store, store.failure), ...problemsOfPeers(fetcher)];
    } catch (error) {
      return problemsOfStore(store, messageOf(error));
    }
  };
  documentMetrics(ports.metrics, { store, problems });
  const job = (name: string, everyMs: number, step: JobPlan["work"]): Job =>
    new Job(
      { name, advisory: true, everyMs: () => everyMs, retryMs: () => everyMs, work: step },
      ports,
    );
  const jobs = [
    job("deleting old documents", EVERY_MS.sweep, async (options) => {
      if (store.isOpen) await keeper.sweep(options);
    }),
    job("fetching missing documents", EVERY_MS.refetch, async (options) => {
      await open();
      work.dropExpired();
      await uploads.dropIdle();
      if (!store.isOpen) return;
      await store.hasDiskSpace(0);
      await keeper.refetch(options);
    }),
  ];
  return {
    documents,
    store,
    uploads,
    work,
    problems,
    open,
    run: (options: Options): Promise<void> => runTogether(jobs, options),
    /** Fails the work in progress. */
    stop: async (): Promise<void> => {
      stopping.abort(new Error("the node is stopping"));
      await threads.close();
    },
  };
}

function problemsOfStore(store: DocumentStore, failure: string | null): Problem[] {
  const problem = (key: string, cause: string): Problem[] => [
    { ...problemOf("warning", "DocumentsUnavailable", cause), key },
  ];
  if (failure !== null) return problem("store", failure);
  if (store.isDiskLow)
    return problem("disk", `the disk of ${store.directory} is nearly full, so it takes no file`);
  if (!store.isOpen || store.missing === 0) return [];
  const names = store.listUses({ only: "missing", limit: NAMED_MAX }).map(({ name }) => name);
  const more = store.missing > names.length ? ` and ${store.missing - names.length} more` : "";
  const room = `the store has ${store.usedBytes} of at most ${store.bytesMax} bytes`;
  return problem("missing", `files are missing: those of ${names.join(", ")}${more}; ${room}`);
}

function problemsOfPeers(fetcher: Fetcher): Problem[] {
  return Array.from(fetcher.faults(), ([nodeId, what]) => ({
    ...problemOf("warning", "DocumentsUnavailable", `${nodeId} ${what}`),
    subject: nodeId,
    key: "peer",
  }));
}
