import { on } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { LIMITS } from "@quorate/core";
import { envelop } from "../../../kit/envelope.ts";
import { frameBytes, type Identity, identityOf } from "./identity.ts";
import { framed, RawPeer } from "./raw-peer.ts";

// A program of its own, so that a flood does not hold up the harness that measures it.

/** Messages in one RPC: a flood need not pay for small writes. */
const PER_RPC = 16;
const TICK_MS = 10;
const MEBIBYTE = 1_024 * 1_024;
/** A target that does not read is not waited for, and no more is queued for it. */
const BACKLOG_BYTES_MAX = 8 * MEBIBYTE;
const REJOIN_MS = 1_000;
/** More than a node may hold, and little enough for the machine when a node does hold it. */
const SIEGE_BYTES_MAX = 700 * MEBIBYTE;
const SIEGE_BACKLOG_BYTES = 2 * MEBIBYTE;
const SIEGE_CONNECT_MS = 5_000;
const STALE_MS = 3_600_000;

type Key = Pick<Identity, "name" | "seed">;

export interface VoteFlood {
  /**
   * Well-signed votes: one a message whose time is long past, refused late and held against nobody, or as many as go into a
   * message, each opening a transaction. Each message is new, so that only its author gives it away.
   */
  readonly kind: "stale-votes" | "new-transactions";
  readonly perSecond: number;
  readonly seconds: number;
  readonly key: Key;
  readonly topic: string;
  readonly addresses: readonly string[];
  readonly charter: string;
  readonly epoch: number;
}

let armed: VoteFlood & { readonly peer: RawPeer; readonly rpcs: readonly Uint8Array[] };

/** Joins, and signs the messages beforehand, so that the flood itself costs little here. */
async function arm(flood: VoteFlood): Promise<void> {
  const { kind, topic, charter, epoch } = flood;
  const key = identityOf(flood.key.name, flood.key.seed);
  const peer = await RawPeer.open(key, topic);
  await peer.join(flood.addresses);
  const [length, ageMs] = kind === "stale-votes" ? [1, STALE_MS] : [LIMITS.votesPerFrameMax, 0];
  let next = 0;
  const message = () => {
    const common = { charter, epoch, value: "1", issuedAtMs: Date.now() - ageMs };
    const votes = Array.from({ length }, () => ({ ...common, txId: `${kind}-${next++}` }));
    return envelop(key, topic, frameBytes(key, votes));
  };
  const rpc = () => framed({ messages: Array.from({ length: PER_RPC }, message) });
  const count = Math.ceil((flood.perSecond * flood.seconds) / PER_RPC);
  armed = { ...flood, peer, rpcs: Array.from({ length: count }, rpc) };
}

/** Sends them to all nodes at the rate, and dials again when it is disconnected. What no node takes in time is refused. */
async function fire() {
  const { peer, rpcs, perSecond, addresses } = armed;
  const startedMs = performance.now();
  const seconds = (): number => (performance.now() - startedMs) / 1_000;
  const total = { sent: 0, refused: 0, rejoined: 0 };
  let rejoining: Promise<void> | null = null;
  for (let next = 0; next < rpcs.length; await sleep(TICK_MS)) {
    for (const due = Math.min((seconds() * perSecond) / PER_RPC, rpcs.length); next < due; next++) {
      const isTaken = peer.backlog < BACKLOG_BYTES_MAX && peer.write(rpcs[next]!) > 0;
      total[isTaken ? "sent" : "refused"] += PER_RPC;
    }
    if (peer.admittedBy().length === 0)
      rejoining ??= Promise.all(addresses.map((one) => peer.connect(one, REJOIN_MS))).then(() => {
        total.rejoined++;
        rejoining = null;
      });
  }
  await rejoining;
  return { ...total, seconds: seconds() };
}

/** Each key offers one node made-up message ids as fast as it takes them, and dials again when it is out. */
async function siege(plan: { keys: Key[]; address: string; topic: string; seconds: number }) {
  const { keys, address, topic, seconds } = plan;
  // One RPC of 60 kB offers as many ids as a node decodes, each of one byte.
  const messageIDs = Array.from({ length: 5_000 }, (_, i) => Uint8Array.of(i));
  const ihave = Array.from({ length: 4 }, () => ({ topicID: topic, messageIDs }));
  const rpc = framed({ control: { ihave, iwant: [], graft: [], prune: [], idontwant: [] } });
  const untilMs = performance.now() + seconds * 1_000;
  const total = { admitted: 0, refused: 0, sentBytes: 0 };
  const besiege = async ({ name, seed }: Key): Promise<void> => {
    const peer = await RawPeer.open(identityOf(name, seed), topic);
    while (performance.now() < untilMs && total.sentBytes < SIEGE_BYTES_MAX) {
      if (peer.admittedBy().length === 0) {
        const refusal = await peer.connect(address, SIEGE_CONNECT_MS);
        total[refusal === null ? "admitted" : "refused"]++;
      }
      while (peer.backlog < SIEGE_BACKLOG_BYTES && peer.write(rpc) > 0)
        total.sentBytes += rpc.length;
      await sleep(TICK_MS);
    }
    await peer.close();
  };
  await Promise.all(keys.map(besiege));
  return total;
}

const COMMANDS = { arm, fire, siege };
export type Commands = typeof COMMANDS;

process.on("disconnect", () => process.exit());
for await (const [[name, argument]] of on(process, "message"))
  process.send?.([await COMMANDS[name as keyof Commands](argument as never)]);
