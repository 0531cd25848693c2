// Dials a distant host with each of Quorate's clients. The host's name has two addresses: IPv4, whose
// handshake is slow, and IPv6, which fails at once. The argument gives each client's port.

import dns from "node:dns";
import { syncBuiltinESMExports } from "node:module";
import { createNodeClient } from "@quorate/api";
import { SILENT } from "@quorate/core/ports";
import { createEtcdTallyStore } from "@quorate/etcd-mode/etcd-store";
import { createPool } from "@quorate/etcd-mode/postgres-store";
import { lookAtChain } from "@quorate/evm";
import { ledgerAt } from "@quorate/ledger/io";
import { configureNode } from "@quorate/platform/settings/configure-node";
import { createTracing, systemClock } from "@quorate/platform/telemetry";
import { canDial } from "../../../../packages/cli/src/doctor/network.ts";
import { createRemoteSigner } from "../../../../packages/evm/src/signer/remote-signer.ts";
import { problemsOfSubmitter } from "../../../../packages/node/src/http/submitter-routes.ts";
import { peerIdFromSeed } from "../../../../packages/node/src/network/identity.ts";
import { createGossip } from "../../../../packages/node/src/network/libp2p-gossip.ts";

const HOST = "far.test";
const ADDRESSES = [
  { address: "127.0.0.1", family: 4 },
  { address: "::1", family: 6 },
];
/** A round trip over a satellite link. It exceeds the default of every release of Node.js. */
const HANDSHAKE_MS = 600;

function simulateDistance(): void {
  const answerTo = (name, options) => {
    const all = name === HOST ? ADDRESSES : [{ address: name, family: 4 }];
    return all.filter(({ family }) => !options?.family || family === options.family);
  };
  dns.lookup = (name, options, done) => {
    const all = answerTo(name, options);
    setImmediate(() => (options.all ? done(null, all) : done(null, all[0].address, all[0].family)));
  };
  dns.promises.lookup = async (name, options) => answerTo(name, options);
  syncBuiltinESMExports();
  // Loopback has no delay, so the kernel's report of each IPv4 connection is held back.
  const { prototype } = process.binding("tcp_wrap").TCP;
  const { connect } = prototype;
  prototype.connect = function (request, ...target) {
    const { oncomplete } = request;
    // Node.js clears `oncomplete` when it gives up an address.
    request.oncomplete = (...result) =>
      setTimeout(() => request.oncomplete && oncomplete(...result), HANDSHAKE_MS);
    return connect.call(this, request, ...target);
  };
}

const parts = { clock: systemClock(), logger: SILENT };
const timeoutMs = 20_000;
const urlOf = (port: number): string => `http://${HOST}:${port}`;

const CLIENTS = {
  api: (port) => createNodeClient({ url: urlOf(port) }).status(),
  chain: (port) => lookAtChain({ url: urlOf(port), timeoutMs }, parts),
  doctor: async (port) => {
    // It sends nothing itself.
    if (await canDial({ host: HOST, port })) await fetch(`http://127.0.0.1:${port}`);
  },
  etcd: (port) => {
    const limits = { requestTimeoutMs: timeoutMs, dialTimeoutMs: timeoutMs };
    return createEtcdTallyStore(
      { hosts: [urlOf(port)], clusterId: "far", ...limits },
      parts,
    ).start();
  },
  gossip: async (port) => {
    const [own, other] = [1, 2].map((byte) => new Uint8Array(32).fill(byte));
    const listen = ["/ip4/127.0.0.1/tcp/0"];
    const options = { clusterId: "far", privateKeySeed: own, listen, announce: [], relay: false };
    const gossip = createGossip(options, parts);
    gossip.setAuthors([own, other].map(peerIdFromSeed));
    gossip.setAddresses(peerIdFromSeed(other), [`/dns/${HOST}/tcp/${port}`]);
    await gossip.start();
  },
  ledger: (port) => ledgerAt(urlOf(port)).read("checkpoint"),
  postgres: (port) =>
    createPool({ url: `postgres://anna@${HOST}:${port}/far`, logger: SILENT }).query("SELECT 1"),
  signer: (port) => {
    const address = `0x${"11".repeat(20)}`;
    return createRemoteSigner({ url: urlOf(port), address, timeoutMs }, parts).check();
  },
  submitter: (port) => problemsOfSubmitter({ url: urlOf(port), token: null }),
  traces: async (port) => {
    const names = { serviceName: "test", instanceId: "test", clusterId: "far", version: "0" };
    const tracing = createTracing({ ...names, otlpUrl: urlOf(port), sampleRatio: 1, ...parts });
    await tracing.start();
    const span = { parent: null, startMs: 0, attributes: { "quorate.tx_id": "a" } };
    tracing.tracer.start("vote.receive", span).end(1);
    await tracing.shutdown();
  },
  websocket: async (port) => new WebSocket(`ws://${HOST}:${port}`),
};

simulateDistance();
configureNode();
// One at a time, because a client that loads its modules would use up the others' timeouts. The test
// sends the next name once the server has heard from this client.
process.on("message", ({ name, port }) => {
  // The servers never answer, so every client fails in the end.
  CLIENTS[name](port).catch(() => {});
});
process.on("disconnect", () => process.exit());
process.send(Object.keys(CLIENTS));
