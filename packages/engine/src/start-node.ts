import type { PeerId, TxId } from "@quorate/core";
import type { AbortOptions, BanEntry, ClusterConfig } from "@quorate/core/ports";
import { type Options, runTogether, type Tasks } from "@quorate/core/runtime";
import type { AssembledNode } from "./assemble-node.ts";
import type { TrusteeNodeDependencies } from "./node-dependencies.ts";
import { followTally, type TallyFollower } from "./shared/tally/follow-tally.ts";
import { Announcer, type AnnouncerOptions } from "./trustee/voting/announcer.ts";
import { type OldIds, oldIdsOf } from "./trustee/voting/old-ids.ts";

/** How often the allowed authors and the per-trustee metrics are refreshed, in ms. */
const AUTHORS_INTERVAL_MS = 5_000;

/** What a node reads before it is assembled. */
interface Loaded {
  /** The watch of the tally begins after this revision. */
  readonly revision: bigint;
  /** The bans that the tally held at that revision. They are not verified. */
  readonly bans: ReadonlyMap<PeerId, BanEntry>;
  readonly config: ClusterConfig;
  readonly oldIds: OldIds;
}

interface Start {
  readonly deps: TrusteeNodeDependencies;
  readonly node: AssembledNode;
  readonly loaded: Loaded;
  readonly tasks: Tasks;
}

/** Reaches the tally, makes sure that no other process has this key, and reads the charters. */
export async function loadCharters(
  self: AnnouncerOptions,
  deps: TrusteeNodeDependencies,
  call: AbortOptions,
): Promise<Loaded> {
  const { store } = deps.mode;
  await deps.journal.open();
  await deps.mode.load(call);
  await new Announcer(self, { ...deps, store }).refuseDouble(call);
  const { revision, bans } = await store.readBans(call);
  // Read the charters after the watch's start revision, so that a change in between is seen twice
  // rather than missed.
  const config = await deps.charters.follow(call);
  return { revision, bans, config, oldIds: await oldIdsOf(config.set, deps.openOldIds) };
}

/**
 * Starts an assembled node. The network port opens last, so that the first message is already
 * checked against the charters, the bans and the open ids.
 */
export async function startNode(start: Start, call: AbortOptions): Promise<void> {
  const { gossip, logger } = start.deps;
  await loadState(start, call);
  startTasks(start);
  await joinNetwork(start, call);
  const { epoch, threshold, trustees } = start.node.current.config.set;
  const peerId = gossip.localPeerId;
  logger.info("node started", { peerId, epoch, threshold, trustees: trustees.length });
}

/** Opens the node's files, and reads the bans and the open ids. It may be repeated. */
async function loadState({ deps, node, loaded }: Start, call: AbortOptions): Promise<void> {
  const { outcomes } = deps;
  const { current, events, view, lone, deadlines, intake } = node;
  const { bans, config } = loaded;
  // An earlier try may have assembled the node under other charters.
  if (current.config !== config) {
    current.config = config;
    events.observed.tell({ kind: "charters", config });
  }
  // A node runs without its feed, but not without this list: it would call lost results final.
  node.outcomeFeed.lost.open();
  await node.review.open(call);
  node.follower.open();
  await events.opening.run(call);

  await node.response.load(bans);
  view.load(await node.mode.store.readPresence(call));
  await node.earlier.load(call);
  node.muted.load(new Map([...bans, ...view.banRecords]));
  lone.onView(view.withStatus("COLLECTING"));
  deadlines.onView(view.withStatus("COLLECTING"));
  deadlines.onView(view.withStatus("THRESHOLD_REACHED"));
  intake.onView(view.withStatus("COLLECTING"));

  await outcomes.open(call);
  await node.book.open();
  node.dispatcher.refreshTrustees();
  await node.accusations.load();
}

/** Starts the background tasks that run before the network port opens. */
function startTasks({ deps, node, loaded, tasks }: Start): void {
  const { charters, clock, idlePace } = deps;
  const { dispatcher } = node;
  const follower: TallyFollower = {
    feed: node.mode.feed,
    onChanges: (set) => dispatcher.onChanges(set, tasks.untilStopped),
    reload: (call) => dispatcher.reload(call),
  };
  tasks.start("watch", (until) => followTally(loaded.revision, follower, deps, until));
  tasks.start("charters", (until) =>
    charters.run((config) => dispatcher.reconfigure(config), until),
  );
  idlePace.stayAwakeWhile(() => node.confirmations.isWaiting, tasks.untilStopped);
  for (const [name, part] of Object.entries(node.background))
    tasks.start(name, (until) => part.run(until));
  tasks.start("authors", keepTrusteesCurrent);

  async function keepTrusteesCurrent({ signal }: Options): Promise<void> {
    while (!signal.aborted) {
      await clock.sleep(AUTHORS_INTERVAL_MS, { signal });
      dispatcher.refreshTrustees();
    }
  }
}

/** Opens the network port, announces the node, and resumes the ids from before this start. */
async function joinNetwork(start: Start, call: AbortOptions): Promise<void> {
  const { deps, loaded, tasks } = start;
  const { announcer, earlier, view, deadlines, publisher, questionTasks, dispatcher } = start.node;
  await deps.gossip.start(call);
  tasks.start("deadlines", (until) => deadlines.run(until));
  tasks.start("presence", (until) => announcer.run(deps.gossip.status().listening, until));
  publisher.onView(view.withStatus("COLLECTING"));
  const onFound = (txIds: readonly TxId[]): void => dispatcher.onFound(txIds);
  tasks.start("sweep", (until) => earlier.sweep(loaded.revision, onFound, until));
  await earlier.awaitOpenIds(call);
  tasks.start("questions", (until) => runTogether(questionTasks, until));
}
