import type { GossipSub, TopicValidatorResult } from "@chainsafe/libp2p-gossipsub";
import type { RPC } from "@chainsafe/libp2p-gossipsub/message";
import type { Connection, PeerId as Libp2pPeerId, Stream } from "@libp2p/interface";
import { LIMITS, type PeerId } from "@quorate/core";
import type { Clock, GossipRefusal, GossipRefusalReason } from "@quorate/ports";
import { BoundedTimeCache } from "./bounded-time-cache.ts";
import { latin1, peerIdFromCanonicalMultihash, toLibp2pPeerId, toPeerId } from "../identity.ts";
import { COST_MS } from "../options.ts";
import { fastMessageId, IWANT_IDS_MAX } from "./router-options.ts";

/** The parts of GossipSub that its published interface leaves out but its class has. */
export interface Router extends GossipSub {
  readonly mesh: ReadonlyMap<string, Set<string>>;
  readonly peers: ReadonlyMap<string, unknown>;
  readonly streamsOutbound: ReadonlyMap<string, unknown>;
  readonly score: { rejectInvalidMessage(from: string, topic: string): void };
  /** Opens a stream to the peer, unless there is one. */
  onPeerConnected(peer: Libp2pPeerId, connection: Connection): void;
  /** @param rpcs made by `asInboundStream` */
  pipePeerReadStream(from: Libp2pPeerId, rpcs: AsyncIterable<Uint8Array>): Promise<void>;
  handleReceivedRpc(from: Libp2pPeerId, rpc: RPC): Promise<void>;
  reportMessageValidationResult(id: string, from: string, result: TopicValidatorResult): void;
}

interface Internals {
  seenCache: object;
  fastMsgIdCache: object;
  publishedMessageIds: object;
  createInboundStream(from: Libp2pPeerId, stream: Stream): void;
  createOutboundStream(to: Libp2pPeerId, connection: Connection): Promise<void>;
}

export interface GuardRules {
  readonly topic: string;
  readonly self: PeerId;
  readonly clock: Pick<Clock, "schedule">;
  readonly isBanned: (peer: PeerId) => boolean;
  /** Banned, or no trustee: nothing at all is heard from it. */
  readonly isShut: (peer: PeerId) => boolean;
  readonly isAuthor: (peer: PeerId) => boolean;
  /** The RPCs on a peer's stream. */
  readonly read: (peer: PeerId, stream: Stream) => AsyncIterable<Uint8Array>;
  /** Corrects what an RPC was charged by its length, now that its content is known. */
  readonly charge: (peer: PeerId, workMs: number) => void;
  /** A message was refused before the validator. */
  readonly onRefused: (refusal: GossipRefusal) => void;
  readonly onDuplicate: () => void;
}

/** Longest that a peer may ask not to be grafted again, in seconds; GossipSub's own default is 60. */
const BACKOFF_SECONDS_MAX = 600;
/** An announced message is asked for after so long. On a busy machine its author's copy is mostly still under way. */
const ANNOUNCED_MS = 500;
const NO_CONTROL = { iwant: [], graft: [], prune: [], idontwant: [] };

/**
 * Puts our checks in front of GossipSub's: sizes, bans, known authors, canonical form,
 * all cheaper than the signature that GossipSub verifies first thing; and
 * bounds its duplicate caches, which it bounds only in time.
 * @throws Error when this GossipSub is not built as expected: an upgrade must not
 *   silently switch the checks off.
 */
export function hardenRouter(router: GossipSub, rules: GuardRules): Router {
  if (!isRouter(router)) throw new Error("this version of gossipsub is not the one known here");
  const bounds = { max: LIMITS.gossipSeenMax, ttl: LIMITS.gossipSeenTtlMs };
  const seen = new BoundedTimeCache<true>(bounds);
  const fast = new BoundedTimeCache<string>(bounds, rules.onDuplicate);
  router.seenCache = seen;
  router.fastMsgIdCache = fast;
  router.publishedMessageIds = new BoundedTimeCache<true>(bounds);
  takeOverStreams(router, rules);
  const handle = router.handleReceivedRpc.bind(router);
  const isSeen = (id: string): boolean => seen.has(id);
  /** Peers with an announcement that waits. Meanwhile their others are dropped: other peers announce the same. */
  const announcing = new Set<PeerId>();
  const holdSubscription = heldSubscriptions(router, rules);
  router.handleReceivedRpc = async (from, rpc) => {
    const forwarder = toPeerId(from);
    // Nothing at all is heard from a shut-out peer while its connection is closing, nor
    // from one whose connection is gone: GossipSub would remember it for ever.
    if (forwarder === null || !router.peers.has(forwarder)) return;
    if (rules.isShut(forwarder)) return holdSubscription(forwarder, rpc);
    rules.charge(forwarder, costOf(rpc, fast));
    rpc.messages = rpc.messages.filter((message) => {
      const reason = refusalOf(message, rules);
      if (reason === null) {
        // The author's id holds its key already. What else stands here nobody has signed and no size
        // has bounded: megabytes of it would be kept, and passed on in the author's name.
        delete message.key;
        return true;
      }
      if (reason === "own") return false;
      const { from: author = new Uint8Array(), data = new Uint8Array() } = message;
      const claimedAuthor = peerIdFromCanonicalMultihash(author);
      rules.onRefused({ reason, forwarder, claimedAuthor, data });
      if (BY_FORM.has(reason)) router.score.rejectInvalidMessage(forwarder, rules.topic);
      return false;
    });
    // More may wait than one answer can carry, for most of them are still under way.
    const ihave = unseenOf(rpc.control?.ihave.splice(0) ?? [], isSeen, 8 * IWANT_IDS_MAX);
    if (ihave.length > 0 && !announcing.has(forwarder)) {
      announcing.add(forwarder);
      rules.clock.schedule(ANNOUNCED_MS, () => {
        announcing.delete(forwarder);
        if (rules.isShut(forwarder) || !router.peers.has(forwarder)) return;
        const control = { ...NO_CONTROL, ihave: unseenOf(ihave, isSeen, IWANT_IDS_MAX) };
        // After a failure the peer's next announcement will do.
        handle(from, { subscriptions: [], messages: [], control }).catch(() => {});
      });
    }
    trimBackoff(rpc);
    await handle(from, rpc);
  };
  return router;
}

/**
 * A peer subscribes once a connection. One that is connected only for the trustees' log may become
 * a trustee later, so its subscription is applied then. @returns a function that holds one back
 */
function heldSubscriptions(router: Router, rules: GuardRules): (peer: PeerId, rpc: RPC) => void {
  const held = new Set<PeerId>();
  router.addEventListener("gossipsub:heartbeat", () => {
    for (const peer of held) {
      if (rules.isShut(peer) && router.peers.has(peer)) continue;
      held.delete(peer);
      const rpc = { subscriptions: [{ topic: rules.topic, subscribe: true }], messages: [] };
      router.handleReceivedRpc(toLibp2pPeerId(peer), rpc).catch(() => {});
    }
  });
  return (peer, { subscriptions }) => {
    if (subscriptions.some(({ topic, subscribe }) => subscribe && topic === rules.topic))
      held.add(peer);
  };
}

/** Refusals that show in the message itself: no honest peer can have sent it. */
export const BY_FORM = new Set<GossipRefusalReason>(["malformed_envelope", "oversized"]);

function costOf({ messages, control }: RPC, seen: { has(id: string): boolean }): number {
  const lists =
    control === undefined ? [] : [...control.ihave, ...control.iwant, ...control.idontwant];
  let workMs = 0;
  for (const { messageIDs } of lists) workMs += messageIDs.length * COST_MS.controlId;
  for (const message of messages) {
    if (!seen.has(fastMessageId(message))) workMs += COST_MS.message;
    workMs += (message.data?.length ?? 0) * (COST_MS.dataByte - COST_MS.byte);
  }
  return workMs;
}

/** GossipSub reads a stream's RPCs from its `source`. */
export function asInboundStream(rpcs: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  return Object.assign(rpcs, { source: rpcs });
}

function takeOverStreams(router: Router & Internals, rules: GuardRules): void {
  router.createInboundStream = (from, stream) => {
    const peer = toPeerId(from);
    if (peer !== null)
      void router.pipePeerReadStream(from, asInboundStream(rules.read(peer, stream)));
  };
  // GossipSub opens streams one after the other: a peer that never answers would hold up all.
  const open = router.createOutboundStream.bind(router);
  const opening = new Set<string>();
  router.createOutboundStream = async (to, connection) => {
    const peer = to.toString();
    if (opening.has(peer)) return;
    opening.add(peer);
    void open(to, connection).finally(() => opening.delete(peer));
  };
}

/** Why a message is not even passed on to have its signature verified; null when it is. */
function refusalOf(message: RPC.Message, rules: GuardRules): GossipRefusalReason | "own" | null {
  if (message.topic !== rules.topic) return "malformed_envelope";
  const { from, data, seqno, signature } = message;
  // Absent and empty data are one to the reader but not to the signature, so an
  // envelope with either could not be rebuilt. No frame is empty anyway.
  if (data === undefined || data.length === 0) return "malformed_envelope";
  if (data.length > LIMITS.voteFrameBytesMax) return "oversized";
  if (seqno?.length !== 8 || signature?.length !== 64) return "malformed_envelope";
  const author = from === undefined ? null : peerIdFromCanonicalMultihash(from);
  if (author === null) return "malformed_envelope";
  // The forwarder may not know of the ban yet and is not to blame.
  if (rules.isBanned(author)) return "author_banned";
  // Our own, come round a loop; it needs no second judgement.
  if (author === rules.self) return "own";
  // The message id leaves the author out, so a copy under an outsider's name would have
  // the original's id and make that look like a duplicate. It must get no further.
  return rules.isAuthor(author) ? null : "unknown_author";
}

/** A peer may not have itself remembered as pruned for ever. */
function trimBackoff(rpc: RPC): void {
  for (const prune of rpc.control?.prune ?? [])
    if (prune.backoff !== undefined)
      prune.backoff = Math.min(Number(prune.backoff), BACKOFF_SECONDS_MAX);
}

/** The first `room` ids that are not seen yet. */
function unseenOf(
  ihave: readonly RPC.ControlIHave[],
  isSeen: (id: string) => boolean,
  room: number,
) {
  return ihave.flatMap((one) => {
    const unseen = one.messageIDs.filter((id) => room > 0 && !isSeen(latin1(id)) && room-- > 0);
    // Copies: an id is a view of the whole RPC.
    return unseen.length > 0 ? { ...one, messageIDs: unseen.map((id) => Uint8Array.from(id)) } : [];
  });
}

function isRouter(router: GossipSub): router is Router & Internals {
  const has = (owner: object, type: "object" | "function", ...keys: readonly string[]) =>
    keys.every(
      (key) => Reflect.get(owner, key) !== null && typeof Reflect.get(owner, key) === type,
    );
  return (
    has(Object(Reflect.get(router, "score")), "function", "rejectInvalidMessage") &&
    has(router, "object", "mesh", "streamsOutbound", "peers") &&
    has(router, "object", "seenCache", "fastMsgIdCache", "publishedMessageIds") &&
    has(router, "function", "onPeerConnected", "createInboundStream", "createOutboundStream") &&
    has(router, "function", "pipePeerReadStream", "handleReceivedRpc") &&
    has(router, "function", "reportMessageValidationResult")
  );
}
