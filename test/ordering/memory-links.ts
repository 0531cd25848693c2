import type { PeerId } from "@quorate/core";
import type { Clock, PeerLink } from "@quorate/ports";

const LATENCY_MS = 5;

/** Direct links between all peers that listen. A sender's messages are handled one at a time. */
export class MemoryLinks {
  onSend = (_from: PeerId, _message) => {};
  readonly #clock: Clock;
  readonly #listening = new Map();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  disconnect(peer: PeerId) {
    this.#listening.delete(peer);
  }

  linkOf(self: PeerId): PeerLink {
    const listening = this.#listening;
    const isConnected = (peer) => listening.has(self) && listening.has(peer);
    const handled = new Map();
    return {
      isConnected,
      setPeers: () => {},
      listen: (onMessage, onConnect) => {
        for (const [peer, other] of listening)
          this.#clock.schedule(LATENCY_MS, () => {
            other.onConnect(self);
            onConnect(peer);
          });
        listening.set(self, { onMessage, onConnect });
      },
      send: (to, data) => {
        if (!isConnected(to)) return;
        this.onSend(self, JSON.parse(Buffer.from(data).toString()));
        const arrived = Promise.all([this.#clock.sleep(LATENCY_MS), handled.get(to)]);
        handled.set(
          to,
          arrived.then(() => listening.get(to)?.onMessage(self, data)),
        );
      },
    };
  }
}
