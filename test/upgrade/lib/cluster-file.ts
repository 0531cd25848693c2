import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type Charter, unwrap } from "@quorate/core";
import { jsonOf, NODE, textOf } from "./file-readers.ts";
import type { Reader } from "./fixtures.ts";
import type { Release } from "./releases.ts";

const MODULE = "platform/src/files/cluster-file.ts";
const MARKER = "platform/src/journals/unused-marker.ts";
const BOX = "cli/src/cluster/join/box.ts";
const ISSUED_AT = new Date("2027-01-01T00:00:00.000Z");

const seedIn = (root: string): Uint8Array =>
  Buffer.from(textOf(join(root, NODE, "node.key")).trim(), "hex");

export async function writeClusterFile({ load }: Release, file: string): Promise<void> {
  const { formatClusterFile } = await load(MODULE);
  const { sealCredentials } = await load(BOX);
  const { loadCharter } = await load("platform/src/files/index.ts");
  const root = dirname(dirname(file));
  const { charter } = unwrap<{ readonly charter: Charter }, string>(
    loadCharter(join(root, "etcd/charter.json")),
  );
  const { contractAddress } = jsonOf(join(root, NODE, "node.json")).chain;
  const [trustee] = charter.trustees;
  const credentials = {
    charter: charter.fingerprint,
    submitterToken: "token",
    etcdPassword: "password",
    etcdCertificate: "certificate",
    etcdKey: "key",
  };
  const box = sealCredentials(credentials, trustee.publicKey);
  const text = formatClusterFile({
    issuedAt: ISSUED_AT,
    charter,
    chain: {
      contractAddress,
      factoryAddress: "0x4e59b44847b379578588920ca78fbf26c0b4956c",
      finality: 2,
      quiet: true,
      pollMs: 250,
      idlePollMs: null,
      leastTipGwei: 0.5,
      feeCapGwei: 20,
    },
    servers: {
      etcdHosts: ["https://etcd-1:2379"],
      etcdAuthorities: [Uint8Array.of(1, 2, 3)],
      submitterUrl: "https://submitter.example",
      ledgerSources: ["https://submitter.example"],
      submitterAuthorities: [Uint8Array.of(4, 5, 6)],
    },
    members: [{ ...trustee, address: "/dns4/node.example/tcp/4001", box }],
  });
  writeFileSync(file, text);
}

/** Replaces the undated card of `cluster create` with a dated one, as `trustee set-address` does. */
export async function writeDatedCard({ load }: Release, file: string): Promise<void> {
  const { makeCard } = await load("core/src/index.ts");
  const { createCertificateSigner } = await load("evm/src/index.ts");
  const { createVoteSigner } = await load("platform/src/crypto/index.ts");
  const key = (name: string) => textOf(join(dirname(file), name)).trim();
  const node = createVoteSigner(Buffer.from(key("node.key"), "hex"));
  const evm = createCertificateSigner({ privateKey: key("evm.key") });
  const { nodeId, address } = jsonOf(file);
  const card = makeCard({ nodeId, address, issuedAt: ISSUED_AT }, { node, evm });
  writeFileSync(file, JSON.stringify(card, null, 2));
}

export async function writeUnusedMarker({ load }: Release, path: string): Promise<void> {
  const { writeMarker } = await load(MARKER);
  await writeMarker({ path, subject: "key" });
}

export const CLUSTER_FILE_READERS: Readonly<Record<string, Reader>> = {
  // An unpacked marker is a copy, and a new one is not.
  "keys.unused": async ({ load }, path) => {
    const { markerState } = await load(MARKER);
    return markerState({ path: path("made/keys.unused"), subject: "key" }) !== "absent";
  },

  "cluster.json": async ({ load }, path) => {
    const { clusterFingerprint, loadClusterFile } = await load(MODULE);
    const { openCredentials } = await load(BOX);
    const read = loadClusterFile(path("made/cluster.json"));
    if (!read.ok) throw new Error(read.error);
    const { charter, members } = read.value;
    return {
      fingerprint: clusterFingerprint(read.value),
      credentials: unwrap(openCredentials(members[0].box, seedIn(path("")), charter.fingerprint)),
    };
  },
};
