import { NODE_API } from "@quorate/api";
import { guardOfBridge, type TrackedBridge } from "@quorate/api/internal";
import { type Charter, isRecord, ok, type PeerId, parseJson } from "@quorate/core";
import { type Clock, type Logger, SILENT } from "@quorate/core/ports";
import { type OpsServer, serve } from "@quorate/platform/http";
import {
  type ConsumerChain,
  type ConsumerLook,
  readConsumer,
} from "../chain/consumer/read-consumer.ts";
import { approvalsOf } from "./approval-words.ts";
import { BridgeBoard } from "./bridge-board.ts";
import { addDepositRoutes } from "./deposit-routes.ts";
import { FormerGuardians } from "./former-guardians.ts";
import { guardReaderAt } from "./guard-reader.ts";
import { Installations } from "./installations.ts";
import { RequiredApprovals } from "./required-approvals.ts";
import { type ObservedRoute, RouteBoard, type RouteReport } from "./route-board.ts";
import {
  isKnownGuard,
  type ObservedGuard,
  WATCHES_OF_A_TRUSTEE_MAX,
  WatchBoard,
  type WatchReport,
} from "./watch-board.ts";

const { routes } = NODE_API;

const TELL_MS = 10_000;
/**
 * Delay before a watch's changed report is sent to the other nodes, in ms, so that further changes
 * go in the same message.
 */
const NEWS_MS = 1_000;
/**
 * Reading a consumer costs about ten requests to each endpoint, so results are cached for
 * `freshMs`, and at most `max` consumers are read in that time.
 */
const LOOKS = { freshMs: 5_000, max: 32 } as const;

/**
 * Removes the fields that nodes do not exchange, because a message must fit the 16 KiB that older
 * nodes accept.
 */
const withoutLocalFields = (report: RouteReport): RouteReport => ({
  ...report,
  overlap: undefined,
  adapterFaults: undefined,
});

/**
 * Maximum size of a message about watches that other nodes accept. All reports fit once the full
 * text of announced calls is removed.
 */
const WATCH_NOTICE_BYTES_MAX = 64 * 1_024;

function withoutWholeCalls(report: WatchReport): WatchReport {
  const { count, first } = report.announcements;
  const short = first.map(({ call, readyAt }) => ({ call, readyAt }));
  return { ...report, announcements: { count, first: short } };
}

interface Notices {
  listen(onNotice: (from: PeerId, data: Uint8Array) => void): void;
  tellAll(data: Uint8Array): void;
}

export interface ObserverDeskDependencies {
  readonly clock: Clock;
  readonly logger?: Logger;
  readonly peerId: PeerId;
  readonly chain: ConsumerChain;
  /** Returns the charter in force. It is not called before `start`. */
  readonly charter: () => Charter;
  readonly notices: Notices;
  /**
   * The channel for exchanging watches' reports. Without it, the node shows only its own trustee's
   * watches.
   */
  readonly watchNotices?: Notices;
}

/**
 * What a node does for its observers. It reads a consumer's contract for them, because they have no
 * endpoint of the cluster's chain. It also exchanges their reports with the other nodes:
 *
 *     observer ─ POST /v1/routes ──► node ─ a notice every 10 s ─► each other node ─► status
 *              └ POST /v1/watches ─►
 */
export class ObserverDesk {
  readonly #deps: ObserverDeskDependencies;
  readonly #board: RouteBoard;
  readonly #watches: WatchBoard;
  readonly #bridges: BridgeBoard;
  readonly #required: RequiredApprovals;
  readonly #former: FormerGuardians;
  #cancelNews: (() => void) | null = null;
  readonly #looks = new Map<string, Promise<ConsumerLook>>();
  #looksSinceMs = Number.NEGATIVE_INFINITY;

  constructor(dependencies: ObserverDeskDependencies) {
    this.#deps = dependencies;
    this.#board = new RouteBoard(dependencies.clock);
    dependencies.notices.listen((from, data) => this.#hear(from, data));
    this.#watches = new WatchBoard(dependencies.clock);
    this.#bridges = new BridgeBoard(dependencies.clock);
    this.#required = new RequiredApprovals(dependencies.chain, dependencies.clock);
    const { chain, clock } = dependencies;
    this.#former = new FormerGuardians(
      async (guard, signal) => await guardReaderAt(guard, chain, clock, signal).guardianAddresses(),
      clock,
    );
    dependencies.watchNotices?.listen((from, data) => this.#hearWatches(from, data));
  }

  addRoutes(app: OpsServer["app"]): void {
    addDepositRoutes(app, this.#bridges, { logger: SILENT, ...this.#deps });
    serve(app, routes.reportRoutes, ({ body }) => {
      this.#board.note(this.#deps.peerId, body.routes);
      return {};
    });
    serve(app, routes.reportWatch, ({ body }) => {
      const { clock, peerId } = this.#deps;
      const isNews = this.#watches.note(peerId, body);
      if (isNews) this.#cancelNews ??= clock.schedule(NEWS_MS, () => this.#tellWatches());
      return {};
    });
    serve(app, routes.reportFunds, ({ body }) => {
      this.#watches.noteFunds(body);
      return {};
    });
    serve(app, routes.consumer, async ({ params }) => ({
      chainId: this.#deps.chain.chainId,
      ...(await this.#lookAt(params.address)),
    }));
    const installations = new Installations(this.#deps.chain, this.#deps.clock);
    serve(app, routes.installation, ({ params }) => installations.lookAt(params.address));
  }

  /**
   * Periodically sends the observers' reports to the other nodes, until the signal aborts. A node
   * without an observer sends nothing.
   */
  start(signal: AbortSignal): void {
    const { clock, peerId, charter, notices } = this.#deps;
    let cancel = (): void => {};
    const tell = (): void => {
      this.#board.prune(charter().trustees);
      const own = this.#board.reportsOf(peerId).map(withoutLocalFields);
      if (own.length > 0) notices.tellAll(Buffer.from(JSON.stringify({ routes: own })));
      this.#watches.prune(charter().trustees);
      this.#tellWatches();
      const guards = this.#guardsToRead();
      void this.#required.refresh(
        guards.map(({ address }) => address),
        signal,
      );
      void this.#former.refresh(guards, charter().trustees, signal);
      cancel = clock.schedule(TELL_MS, tell);
    };
    if (signal.aborted) return this.#bridges.close();
    signal.addEventListener("abort", () => {
      cancel();
      this.#cancelNews?.();
      this.#bridges.close();
    });
    tell();
  }

  view(): readonly ObservedRoute[] {
    const { trustees, rules } = this.#deps.charter();
    return this.#board.view(trustees, rules.deadlineMs);
  }

  bridges(): readonly TrackedBridge[] {
    return this.#bridges.view();
  }

  guards(): readonly ObservedGuard[] {
    const self = this.#ownNodeId();
    const bridges = this.bridges();
    return this.#watches.view(this.#deps.charter().trustees, this.view()).map((guard) => {
      const approvals = approvalsOf(guard, { self, required: this.#required.of(guard.address) });
      const name = bridges.find((bridge) => guardOfBridge(bridge, [guard]))?.name;
      const formerGuardians = [...this.#former.of(guard.address)];
      return {
        ...guard,
        ...(name && { name }),
        ...(approvals && { approvals }),
        ...(formerGuardians.length > 0 && { formerGuardians }),
      };
    });
  }

  /**
   * The guards to read from the chain. A guard that only one other trustee names may be invented,
   * so no requests are spent on it.
   */
  #guardsToRead(): readonly ObservedGuard[] {
    const self = this.#ownNodeId();
    return this.guards().filter((guard) => isKnownGuard(guard, self));
  }

  #ownNodeId(): string | undefined {
    const { charter, peerId } = this.#deps;
    return charter().trustees.find((trustee) => trustee.peerId === peerId)?.nodeId;
  }

  #tellWatches(): void {
    const { peerId, watchNotices } = this.#deps;
    this.#cancelNews?.();
    this.#cancelNews = null;
    const watches = this.#watches.latestOf(peerId);
    if (watches.length === 0) return;
    const notice = Buffer.from(JSON.stringify({ watches }));
    const fits = notice.length <= WATCH_NOTICE_BYTES_MAX;
    watchNotices?.tellAll(
      fits ? notice : Buffer.from(JSON.stringify({ watches: watches.map(withoutWholeCalls) })),
    );
  }

  /** Handles another node's notice about its watches. An unreadable notice is dropped. */
  #hearWatches(from: PeerId, data: Uint8Array): void {
    const json = parseJson(new TextDecoder().decode(data), "a notice", ok);
    const listed = json.ok && isRecord(json.value) ? json.value["watches"] : null;
    if (!Array.isArray(listed) || listed.length > WATCHES_OF_A_TRUSTEE_MAX) return;
    for (const entry of listed) {
      const report = routes.reportWatch.body.safeParse(entry);
      if (report.success) this.#watches.note(from, report.data);
    }
  }

  /**
   * Handles another node's notice about its routes. An unreadable notice is dropped without a
   * penalty.
   */
  #hear(from: PeerId, data: Uint8Array): void {
    const json = parseJson(new TextDecoder().decode(data), "a notice", ok);
    const report = routes.reportRoutes.body.safeParse(json.ok ? json.value : null);
    if (report.success) this.#board.note(from, report.data.routes.map(withoutLocalFields));
  }

  async #lookAt(address: string): Promise<ConsumerLook> {
    const { clock, chain } = this.#deps;
    if (clock.monotonicMs() - this.#looksSinceMs >= LOOKS.freshMs) {
      this.#looks.clear();
      this.#looksSinceMs = clock.monotonicMs();
    }
    if (!this.#looks.has(address) && this.#looks.size < LOOKS.max)
      this.#looks.set(address, readConsumer(chain, address, { clock }));
    return (await this.#looks.get(address)) ?? { found: "unknown", views: null };
  }
}
