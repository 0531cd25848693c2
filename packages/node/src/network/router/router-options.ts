import { type GossipsubOpts, StrictSign } from "@chainsafe/libp2p-gossipsub";
import type { RPC } from "@chainsafe/libp2p-gossipsub/message";
import { LIMITS } from "@quorate/core";
import { messageId } from "./envelope.ts";
import { latin1 } from "../identity.ts";

/** The number of heartbeats for which a message is announced. */
export const ANNOUNCED_HEARTBEATS = 3;
/** Maximum messages requested in one IWANT, so that the reply fits `RPC_BYTES_MAX`. */
export const IWANT_IDS_MAX = 48;
/**
 * Maximum size of one RPC, in bytes. It depends on `IWANT_IDS_MAX`, because the reply to an IWANT
 * carries all its messages in one RPC, and an oversized RPC aborts the stream.
 */
export const RPC_BYTES_MAX = (IWANT_IDS_MAX + 16) * LIMITS.voteFrameBytesMax;
/**
 * Maximum bytes buffered for one peer. On overflow they are dropped, and the next heartbeat opens a
 * new stream.
 */
const OUTBOUND_BUFFER_BYTES_MAX = RPC_BYTES_MAX;

/**
 * Peer score thresholds. Below `SCORE_GOSSIP` a peer's announcements and requests are ignored,
 * below `SCORE_PUBLISH` nothing is published to it, and below `SCORE_GRAYLIST` all its RPCs are
 * ignored.
 */
const SCORE_GOSSIP = -50;
const SCORE_PUBLISH = -100;
const SCORE_GRAYLIST = -200;

const SECOND_MS = 1_000;

/** A cheap key that recognises an exact copy of a message, without verifying anything. */
export function fastMessageId(message: RPC.Message): string {
  const { signature, from } = message;
  if (signature === undefined || from === undefined) return "";
  return latin1(signature) + latin1(from);
}

/** The GossipSub configuration. Every option that matters is set explicitly. */
export function routerOptions(topic: string): Partial<GossipsubOpts> {
  return {
    // Every message is signed by its author, because that signature is the evidence for an
    // INVALID_SIGNATURE violation. `trustFirstHand` decides when it is verified.
    globalSignaturePolicy: StrictSign,
    // The mesh's target, minimum and maximum degree, and the number of peers for announcements.
    D: 6,
    Dlo: 4,
    Dhi: 12,
    Dlazy: 6,
    // GossipSub's recommended values for this degree. When the mesh is pruned it keeps the
    // best-scored peers, and some outbound connections to resist an eclipse attack.
    Dscore: 4,
    Dout: 2,
    heartbeatInterval: SECOND_MS,
    // For how many heartbeats a message is cached for IWANT, and announced in IHAVE.
    mcacheLength: 5,
    mcacheGossip: ANNOUNCED_HEARTBEATS,
    gossipFactor: 0.25,
    fanoutTTL: 60 * SECOND_MS,
    // How long duplicates are recognised. `hardenRouter` adds a limit on the number of entries.
    seenTTL: LIMITS.gossipSeenTtlMs,
    msgIdFn: messageId,
    // Recognises an exact copy before verifying its signature, which is most of a message's CPU
    // cost. The key is the full author and signature, and only authenticated messages enter the
    // cache, so a peer cannot use it to suppress another's message.
    fastMsgIdFn: fastMessageId,
    msgIdToStrFn: latin1,
    // Do not deliver this node's own messages back to it.
    emitSelf: false,
    // Send each vote to every subscriber directly. That takes one hop instead of several, and peers
    // outside the mesh need not wait for the next heartbeat.
    floodPublish: true,
    // Encodes a message once for all peers.
    batchPublish: true,
    // Disable peer exchange. Peers come from the charter, and a list from a pruning peer would
    // enable an eclipse attack.
    doPX: false,
    directPeers: [],
    // No node in a cluster uses floodsub, which has neither scores nor a mesh.
    fallbackToFloodsub: false,
    // Publishing without a connected peer is not an error: it reports 0 recipients.
    allowPublishToZeroTopicPeers: true,
    // Sequence numbers only increase, so publishing a duplicate is a bug that should throw.
    ignoreDuplicatePublishError: false,
    // Messages wait for our verdict before they are forwarded.
    asyncValidation: true,
    // Process one RPC per peer at a time, so that a flood causes backpressure on its own stream.
    awaitRpcHandler: true,
    awaitRpcMessageHandler: true,
    // Allow only the vote topic. Otherwise one peer could fill memory with subscriptions to
    // arbitrary topics.
    allowedTopics: [topic],
    maxTopicBytesPerPeer: 16 * 1_024,
    // Limit what one RPC may contain, because the defaults allow thousands of sub-messages of each
    // kind.
    decodeRpcLimits: {
      maxSubscriptions: 16,
      // The largest honest RPC is the reply to an IWANT request, which fits this limit.
      maxMessages: IWANT_IDS_MAX + 16,
      maxIhaveMessageIDs: 5_000,
      maxIwantMessageIDs: 1_024,
      maxIdontwantMessageIDs: 512,
      // This limit applies to each kind of control message. It is low because there is only one
      // topic, and each message may carry thousands of ids to decode.
      maxControlMessages: 4,
      maxPeerInfos: 0,
    },
    maxOutboundBufferSize: OUTBOUND_BUFFER_BYTES_MAX,
    // One stream in each direction per connection, plus one for the overlap while a stream is
    // reopened.
    maxInboundStreams: 2,
    maxOutboundStreams: 2,
    // IDONTWANT avoids a duplicate of a large frame. Below this size it costs as much as it saves.
    idontwantMinDataSize: 1_024,
    idontwantMaxMessages: 512,
    tagMeshPeers: false,
    scoreThresholds: {
      gossipThreshold: SCORE_GOSSIP,
      publishThreshold: SCORE_PUBLISH,
      graylistThreshold: SCORE_GRAYLIST,
      // No peer can reach this score, so peer exchange is disabled on the receiving side too.
      acceptPXThreshold: 1_000_000,
      opportunisticGraftThreshold: 1,
    },
    scoreParams: {
      topicScoreCap: 50,
      // No penalty for sharing an IP address, because many nodes of a cluster may share a host or a
      // NAT. With a penalty, 14 nodes on one machine had an empty mesh, which `floodPublish`
      // masked.
      IPColocationFactorWeight: 0,
      IPColocationFactorThreshold: 10,
      IPColocationFactorWhitelist: new Set<string>(),
      // Disable the behaviour penalty. An overloaded honest trustee may also fail to serve the
      // messages that it announced, and must not be ignored for that.
      behaviourPenaltyWeight: 0,
      decayInterval: SECOND_MS,
      decayToZero: 0.01,
      // Keep a disconnected peer's score long enough that it cannot reset the score by
      // reconnecting.
      retainScore: 10 * 60 * SECOND_MS,
      topics: {
        [topic]: {
          topicWeight: 1,
          // Time in the mesh and first deliveries earn a small positive score, so that one wrongly
          // rejected message does not remove an honest peer from the mesh.
          timeInMeshWeight: 0.05,
          timeInMeshQuantum: SECOND_MS,
          timeInMeshCap: 300,
          firstMessageDeliveriesWeight: 0.2,
          firstMessageDeliveriesDecay: 0.98,
          firstMessageDeliveriesCap: 100,
          // Disable the penalty for delivering too few messages, because votes come in bursts, and
          // an idle peer is not at fault.
          meshMessageDeliveriesWeight: 0,
          meshMessageDeliveriesDecay: 0.5,
          meshMessageDeliveriesCap: 100,
          meshMessageDeliveriesThreshold: 1,
          meshMessageDeliveriesWindow: 10,
          meshMessageDeliveriesActivation: 60 * SECOND_MS,
          meshFailurePenaltyWeight: 0,
          meshFailurePenaltyDecay: 0.5,
          // The penalty grows with the square of a peer's rejected messages. Five in quick
          // succession get the peer graylisted.
          invalidMessageDeliveriesWeight: -10,
          invalidMessageDeliveriesDecay: 0.98,
        },
      },
    },
  };
}
