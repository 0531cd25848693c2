import { readFileSync } from "node:fs";
import { VERSION } from "@quorate/platform/settings/version";

/**
 * The manifests that pin the libraries' exact versions. The bundler inlines these files, so an
 * installed release has them too.
 */
const MANIFESTS: readonly string[] = [
  readFileSync(new URL("../../../../node/package.json", import.meta.url), "utf8"),
  readFileSync(new URL("../../../../etcd-mode/package.json", import.meta.url), "utf8"),
  readFileSync(new URL("../../../../evm/package.json", import.meta.url), "utf8"),
  readFileSync(new URL("../../../../platform/package.json", import.meta.url), "utf8"),
];

/** Each library's name in npm. */
const LIBRARIES = {
  libp2p: "libp2p",
  gossipsub: "@chainsafe/libp2p-gossipsub",
  noise: "@chainsafe/libp2p-noise",
  yamux: "@chainsafe/libp2p-yamux",
  "kad-dht": "@libp2p/kad-dht",
  etcd3: "etcd3",
  pg: "pg",
  viem: "viem",
  "sodium-native": "sodium-native",
} as const;

type Versions = Readonly<Record<string, string>>;

/**
 * The versions of the servers and the main libraries that the demo uses.
 * @param servers the versions that the servers' binaries report
 */
export function componentVersions(servers: Versions): Versions {
  const pinned: Versions = Object.assign(
    {},
    ...MANIFESTS.map((text) => JSON.parse(text).dependencies),
  );
  // An alias is written npm:NAME@VERSION.
  const libraries = Object.entries(LIBRARIES).map(([name, library]) => [
    name,
    pinned[library]?.split("@").at(-1) ?? "unknown",
  ]);
  const own = { quorate: VERSION, node: process.versions.node, etcd: "unused", postgres: "unused" };
  return { ...own, ...servers, ...Object.fromEntries(libraries) };
}
