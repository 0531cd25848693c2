import { readFileSync } from "node:fs";
import { findPackageJSON } from "node:module";
import { join } from "node:path";
import { serverVersions } from "@quorate/devkit";
import { VERSION } from "@quorate/settings/version";

/** Each library's package of ours, and its name in npm. */
const LIBRARIES = {
  libp2p: ["network-libp2p", "libp2p"],
  gossipsub: ["network-libp2p", "@chainsafe/libp2p-gossipsub"],
  noise: ["network-libp2p", "@chainsafe/libp2p-noise"],
  yamux: ["network-libp2p", "@chainsafe/libp2p-yamux"],
  "kad-dht": ["network-libp2p", "@libp2p/kad-dht"],
  etcd3: ["store-etcd", "etcd3"],
  pg: ["store-postgres", "pg"],
  viem: ["chain-evm", "viem"],
  "sodium-native": ["crypto-sodium", "sodium-native"],
} as const;

/** The versions of what really runs: servers as their binaries say, libraries as they are installed. */
export async function componentVersions(): Promise<Readonly<Record<string, string>>> {
  const libraries = Object.entries(LIBRARIES).map(([name, [owner, library]]) => [
    name,
    versionOf(owner, library),
  ]);
  const own = { quorate: VERSION, node: process.versions.node };
  return { ...own, ...(await serverVersions()), ...Object.fromEntries(libraries) };
}

/** As installed for the package that uses it. */
function versionOf(owner: string, library: string): string {
  try {
    const manifest =
      findPackageJSON(library, join(import.meta.dirname, "../../..", owner, "package.json")) ?? "";
    return JSON.parse(readFileSync(manifest, "utf8")).version;
  } catch {
    return "unknown";
  }
}
