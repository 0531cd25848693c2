import type { PeerId } from "@quorate/core";
import type { Clock, PeerLink } from "@quorate/core/ports";

const LATENCY_MS = 5;

/** A message between trustees, parsed from its JSON. */
type Message = Readonly<Record<string, unknown>>;

interface Listener {
  readonly onMessage: Parameters<PeerLink["listen"]>[0];
  readonly onConnect: Parameters<PeerLink["listen"]>[1];
}

/** Direct links between peers that listen and admit each other. A sender's messages are handled one at a time. */
export class MemoryLinks {
  onSend = (_from: PeerId, _message: Message): void => {};
  isLost = (_to: PeerId, _message: Message): boolean => false;
  readonly #clock: Clock;
  readonly #listening = new Map<PeerId, Listener>();
  readonly #admitted = new Map<PeerId, readonly PeerId[]>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  disconnect(peer: PeerId): void {
    this.#listening.delete(peer);
  }

  linkOf(self: PeerId): PeerLink {
    const listening = this.#listening;
    const admits = (one: PeerId, other: PeerId): boolean =>
      listening.has(one) && this.#admitted.get(one)?.includes(other) === true;
    const isConnected = (peer: PeerId): boolean => admits(self, peer) && admits(peer, self);
    const handled = new Map<PeerId, Promise<unknown>>();
    const send = (to: PeerId, data: Uint8Array): void => {
      if (!isConnected(to)) return;
      const message: Message = JSON.parse(Buffer.from(data).toString());
      this.onSend(self, message);
      if (this.isLost(to, message)) return;
      const arrived = Promise.all([this.#clock.sleep(LATENCY_MS), handled.get(to)]);
      handled.set(
        to,
        arrived.then(() => listening.get(to)?.onMessage(self, data)),
      );
    };
    return {
      isConnected,
      setPeers: (peers) => {
        const unconnected = peers.filter((peer) => !isConnected(peer));
        this.#admitted.set(self, peers);
        for (const peer of unconnected.filter(isConnected))
          this.#clock.schedule(LATENCY_MS, () => {
            listening.get(peer)?.onConnect(self);
            listening.get(self)?.onConnect(peer);
          });
      },
      listen: (onMessage, onConnect) => {
        this.#admitted.set(self, []);
        listening.set(self, { onMessage, onConnect });
      },
      send,
      sendConsensus: send,
    };
  }
}
