import {
  encodeFrame,
  hexToBytes,
  LIMITS,
  parseBytes32,
  parseEpoch,
  parseNodeId,
  parseTxId,
  parseValue,
  signFrame,
  unwrap,
} from "@quorate/core";
import type { AttackerAnswers, AttackerCommand, FloodJunk } from "./attacker-protocol.ts";
import { pause, RawPeer } from "./raw-peer.ts";
import { envelop, framed, ihaveRpc, messagesRpc, type Signer } from "./wire.ts";

/** Messages in one RPC: a flood need not pay for small writes. */
const PER_RPC = 16;
const TICK_MS = 10;
/** A target that does not read is not waited for, and no more is queued for it: 8 MiB. */
const BACKLOG_BYTES_MAX = 8 * 1_024 * 1_024;
const REJOIN_MS = 1_000;
/** More than a node may hold, and little enough for the machine when a node does hold it. */
const SIEGE_BYTES_MAX = 700 * 1_024 * 1_024;
const SIEGE_BACKLOG_BYTES = 2 * 1_024 * 1_024;
const SIEGE_CONNECT_MS = 5_000;
const STALE_MS = 3_600_000;

/** The RPCs of a flood: each message new and well enveloped. */
export function arm(
  signer: Signer,
  request: { readonly topic: string; readonly count: number; readonly junk: FloodJunk },
): readonly Uint8Array[] {
  const make = junkMaker(request.junk, signer);
  return Array.from({ length: Math.ceil(request.count / PER_RPC) }, () =>
    framed(
      messagesRpc(Array.from({ length: PER_RPC }, () => envelop(signer, request.topic, make()))),
    ),
  );
}

/** Sends them to everybody at a rate. What a target does not take in time is not sent to it. */
export async function fire(
  first: RawPeer,
  rpcs: readonly Uint8Array[],
  request: Omit<Extract<AttackerCommand, { do: "fire" }>, "do">,
): Promise<AttackerAnswers["fire"]> {
  const startedMs = performance.now();
  let peer = first;
  let sent = 0;
  let refused = 0;
  let rejoined = 0;
  let rejoining: Promise<void> | null = null;
  for (let next = 0; next < rpcs.length; ) {
    const due = ((performance.now() - startedMs) / 1_000) * (request.perSecond / PER_RPC);
    for (; next < Math.min(due, rpcs.length); next++) {
      const rpc = rpcs[next] ?? new Uint8Array();
      const taken = peer.backlog([]) < BACKLOG_BYTES_MAX ? peer.write([], rpc) : 0;
      if (taken > 0) sent += PER_RPC;
      else refused += PER_RPC;
    }
    if (peer.admitted.length === 0 && rejoining === null)
      rejoining = rejoin(request)
        .then((fresh) => {
          peer = fresh;
          rejoined++;
        })
        .catch(() => {})
        .finally(() => {
          rejoining = null;
        });
    await pause(TICK_MS);
  }
  await rejoining;
  return { sent, refused, rejoined, seconds: (performance.now() - startedMs) / 1_000 };
}

async function rejoin(
  request: Omit<Extract<AttackerCommand, { do: "fire" }>, "do">,
): Promise<RawPeer> {
  const { rejoinSeedHex: hex, addresses, topic } = request;
  const seed = hexToBytes(hex);
  const peer = await RawPeer.open({ seed, listen: [] });
  await Promise.all(addresses.map((address) => peer.connect(address, [topic], REJOIN_MS)));
  return peer;
}

function junkMaker(junk: FloodJunk, signer: Signer): () => Uint8Array {
  const charter = unwrap(parseBytes32(junk.charter));
  const epoch = unwrap(parseEpoch(junk.epoch));
  const nodeId = unwrap(parseNodeId(junk.nodeId));
  const value = unwrap(parseValue(1n));
  let next = 0;
  const isStale = junk.kind === "stale-votes";
  return () => {
    const votes = Array.from({ length: isStale ? 1 : LIMITS.votesPerFrameMax }, () => ({
      charter,
      epoch,
      nodeId,
      value,
      txId: unwrap(parseTxId(`${junk.kind}-${next++}`)),
      issuedAtMs: Date.now() - (isStale ? STALE_MS : 0),
    }));
    return encodeFrame(signFrame(votes, (message) => signer.sign(message)));
  };
}

/** @see AttackerCommand */
export async function siege({
  seedsHex,
  address,
  topic,
  seconds,
}: Extract<AttackerCommand, { do: "siege" }>): Promise<AttackerAnswers["siege"]> {
  const rpc = framed(ihaveRpc(topic));
  const untilMs = performance.now() + seconds * 1_000;
  const total = { admitted: 0, refused: 0, sentBytes: 0 };
  const besiege = async (seedHex: string): Promise<void> => {
    const peer = await RawPeer.open({ seed: hexToBytes(seedHex), listen: [] });
    while (performance.now() < untilMs && total.sentBytes < SIEGE_BYTES_MAX) {
      if (peer.admitted.length === 0) {
        const { admitted } = await peer.connect(address, [topic], SIEGE_CONNECT_MS);
        total[admitted ? "admitted" : "refused"]++;
      }
      while (peer.backlog([]) < SIEGE_BACKLOG_BYTES && peer.write([], rpc) > 0)
        total.sentBytes += rpc.length;
      await pause(TICK_MS);
    }
    await peer.close();
  };
  await Promise.all(seedsHex.map(besiege));
  return total;
}
