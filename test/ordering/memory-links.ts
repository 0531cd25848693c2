import type { PeerId } from "@quorate/core";
import type { Clock, PeerLink } from "@quorate/ports";

const LATENCY_MS = 5;

/** Direct links between peers that listen and admit each other. A sender's messages are handled one at a time. */
export class MemoryLinks {
  onSend = (_from: PeerId, _message) => {};
  isLost = (_to: PeerId, _message) => false;
  readonly #clock: Clock;
  readonly #listening = new Map();
  readonly #admitted = new Map();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  disconnect(peer: PeerId) {
    this.#listening.delete(peer);
  }

  linkOf(self: PeerId): PeerLink {
    const listening = this.#listening;
    const admits = (one, other) => listening.has(one) && this.#admitted.get(one).includes(other);
    const isConnected = (peer) => admits(self, peer) && admits(peer, self);
    const handled = new Map();
    const send = (to, data) => {
      if (!isConnected(to)) return;
      const message = JSON.parse(Buffer.from(data).toString());
      this.onSend(self, message);
      if (this.isLost(to, message)) return;
      const arrived = Promise.all([this.#clock.sleep(LATENCY_MS), handled.get(to)]);
      handled.set(to, arrived.then(() => listening.get(to)?.onMessage(self, data)));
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
