// Releases up to 0.6.0 had more packages. Paths are relative to `packages`.

import { existsSync, globSync } from "node:fs";
import { basename, join } from "node:path";

/** Today's folders, each with its place in those releases. */
const FORMER_FOLDERS: Readonly<Record<string, string>> = {
  "bft-mode/src/consensus": "consensus/src",
  "bft-mode/src/ordering": "ordering/src",
  "bft-mode/src/sender-store": "node/src/sender-store",
  "bridge/src/chain": "chain-evm/src/bridge",
  "bridge/src/consumer": "chain-evm/src/consumer",
  "bridge/src/deposits": "deposits/src",
  "bridge/src/observer": "observer/src",
  "bridge/src/relay": "relay/src",
  "bridge/src/reports": "node/src/observers",
  "core/src/ports": "ports/src",
  "core/src/runtime": "runtime/src",
  "dev/src/cluster": "localcluster/src",
  "dev/src/servers": "devkit/src",
  "etcd-mode/src/backup": "backup/src",
  "etcd-mode/src/etcd-store": "store-etcd/src",
  "etcd-mode/src/ordering": "engine/src/etcd",
  "etcd-mode/src/postgres-store": "store-postgres/src",
  "etcd-mode/src/submitter": "engine/src/submitter",
  "etcd-mode/src/submitter-program": "submitter/src",
  "evm/src": "chain-evm/src",
  "founding/src": "provision/src",
  "founding/src/pki": "pki/src",
  "ledger/src/io": "ledger-io/src",
  "ledger/src/tlog": "tlog/src",
  "legacy/src": "precharter/src",
  "node/src/network": "network-libp2p/src",
  "platform/src/crypto": "crypto-sodium/src",
  "platform/src/files": "files/src",
  "platform/src/http": "http/src",
  "platform/src/journals": "files/src/journals",
  "platform/src/settings": "settings/src",
  "platform/src/sqlite": "sqlite/src",
  "platform/src/telemetry": "telemetry/src",
};

const hasFormerTree = (root: string): boolean => !existsSync(join(root, "packages/platform"));

/** Where the source in `root` has one of today's paths. */
export function placeIn(root: string, path: string): string {
  const folder = Object.keys(FORMER_FOLDERS).find((one) => path.startsWith(`${one}/`));
  if (folder === undefined || !hasFormerTree(root)) return path;
  return FORMER_FOLDERS[folder] + path.slice(folder.length);
}

/** The files that together held the names of one of today's entries. Empty for any other module. */
export function formerEntriesOf(root: string, path: string): readonly string[] {
  if (basename(path) !== "index.ts" || !hasFormerTree(root)) return [];
  const [name] = placeIn(root, path).split("/");
  return globSync(join(root, "packages", name, "src/{index,internal,internal-bridge}.ts"));
}
