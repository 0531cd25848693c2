/** What each package may import of the others. A package that is not here is refused. */
export const LAYERS: Readonly<Record<string, readonly string[]>> = {
  core: [],
  ports: ["core"],
  engine: ["core", "ports"],
  // The HTTP contracts and their clients. An integrator installs it alone.
  api: [],
  // Adapters: around one vendor family each, never each other, never the engine.
  "chain-evm": ["core", "ports"],
  "crypto-sodium": ["core", "ports"],
  "network-libp2p": ["core", "ports"],
  "store-etcd": ["core", "ports"],
  "store-postgres": ["core", "ports"],
  telemetry: ["api", "core", "ports"],
  settings: ["core", "ports"],
  // The web page: static files, which know the HTTP API only.
  dashboard: [],
  // For tests and local clusters.
  testkit: ["api", "core", "ports"],
  devkit: ["core", "ports"],
  localcluster: [
    "api",
    "core",
    "ports",
    "chain-evm",
    "crypto-sodium",
    "network-libp2p",
    "store-etcd",
    "store-postgres",
    "telemetry",
    "devkit",
  ],
  // A task over both stores, for an operator's command.
  backup: ["core", "ports", "store-etcd", "store-postgres"],
  // What operators watch. It reads the declarations of all that measures; no app needs it.
  observability: [
    "api",
    "core",
    "ports",
    "engine",
    "network-libp2p",
    "store-etcd",
    "store-postgres",
    "telemetry",
    "devkit",
    "localcluster",
  ],
  // Apps: anything below them; nothing imports an app.
  node: [
    "api",
    "core",
    "ports",
    "engine",
    "chain-evm",
    "crypto-sodium",
    "network-libp2p",
    "store-etcd",
    "settings",
    "telemetry",
    "dashboard",
  ],
  submitter: [
    "api",
    "core",
    "ports",
    "engine",
    "chain-evm",
    "crypto-sodium",
    "store-etcd",
    "store-postgres",
    "settings",
    "telemetry",
    "dashboard",
  ],
  cli: [
    "api",
    "core",
    "ports",
    "engine",
    "chain-evm",
    "crypto-sodium",
    "network-libp2p",
    "store-etcd",
    "store-postgres",
    "settings",
    "telemetry",
    "devkit",
    "localcluster",
    "backup",
  ],
};

export const APPS: readonly string[] = ["node", "submitter", "cli"];

/** May start apps as processes of their own, and so depend on them without importing them. */
export const LAUNCHERS: readonly string[] = ["cli", "localcluster"];

/** What tests may use besides, of the packages. */
export const TEST_PACKAGES: readonly string[] = ["testkit", "devkit"];

/** Vendors of the packages whose purity is a rule of its own. The others' are what their package.json says. */
export const FIXED_VENDORS: Readonly<Record<string, readonly string[]>> = {
  core: ["@noble/hashes"],
  ports: [],
  api: ["zod"],
};

/** Node's own modules: not at all, as types only, or freely (the rest). */
export const NODE_BUILTINS: Readonly<Record<string, "none" | "types">> = {
  core: "none",
  ports: "types",
  engine: "none",
  api: "none",
};

const SHARED = ["util", "telemetry", "tally", "contract"];

/** Which other folders each folder of the engine may import. */
export const ENGINE_FOLDERS: Readonly<Record<string, readonly string[]>> = {
  util: [],
  receipts: ["util"],
  telemetry: ["util"],
  tally: ["util"],
  contract: ["util", "tally"],
  health: ["util", "tally"],
  byzantine: [...SHARED, "receipts"],
  // A vote's way to etcd.
  voting: [...SHARED, "receipts", "byzantine"],
  // A value's way to the chain, and into history.
  claims: [...SHARED, "byzantine"],
  certificates: [...SHARED, "byzantine"],
  sending: [...SHARED, "certificates"],
  history: [...SHARED, "byzantine"],
};
