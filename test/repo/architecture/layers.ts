const BASE = ["core", "ports"];
const LEDGER = [...BASE, "tlog", "ledger"];
const STORES = ["store-etcd", "store-postgres"];
const SERVICE = [
  ...BASE,
  "api",
  "chain-evm",
  "crypto-sodium",
  "files",
  "http",
  "runtime",
  "store-etcd",
  "telemetry",
];
const ADAPTERS = [...SERVICE, "network-libp2p", "store-postgres"];
const DEPOSIT_PROCESS = [
  ...BASE,
  "chain-evm",
  "deposits",
  "http",
  "runtime",
  "settings",
  "sqlite",
  "telemetry",
];
/** They start servers and kill processes. The command line needs them for `demo` and `dev`. */
export const LOCAL_CLUSTERS = ["devkit", "localcluster"];

/** What each package may import of the others. A package that is not here is refused. */
export const LAYERS: Readonly<Record<string, readonly string[]>> = {
  core: [],
  ports: ["core"],
  tlog: ["core"],
  runtime: BASE,
  ledger: [...BASE, "runtime", "tlog"],
  engine: [...LEDGER, "runtime"],
  consensus: ["core"],
  ordering: [...LEDGER, "consensus", "runtime", "sqlite"],
  sqlite: ["core"],
  files: [...BASE, "sqlite"],
  // The HTTP contracts and their clients. An integrator installs it alone.
  api: [],
  // Adapters: around one vendor family each, never each other, never the engine.
  "chain-evm": [...BASE, "files"],
  "crypto-sodium": BASE,
  "network-libp2p": BASE,
  "store-etcd": BASE,
  "store-postgres": LEDGER,
  http: [...BASE, "api", "files", "runtime"],
  telemetry: [...BASE, "http", "runtime"],
  "ledger-io": [...LEDGER, "api", "http", "sqlite"],
  settings: [...BASE, "files"],
  // The web page: static files, which know the HTTP API only.
  dashboard: [],
  // They make production clusters, and start nothing.
  pki: [],
  provision: SERVICE,
  // For tests and local clusters.
  testkit: [...BASE, "api", "consensus", "ordering"],
  devkit: [...BASE, "pki"],
  localcluster: [...ADAPTERS, "devkit", "provision"],
  // A task over both stores, for an operator's command.
  backup: [...BASE, ...STORES],
  // The data of the pre-charter release. A node loads only its `archive`.
  precharter: [...SERVICE, "provision", "settings", "sqlite", "store-postgres"],
  deposits: [...BASE, "api", "chain-evm", "runtime", "settings", "sqlite"],
  // A client of one node, which the command line runs.
  observer: [...DEPOSIT_PROCESS, "api"],
  // It asks no node.
  relay: DEPOSIT_PROCESS,
  // Apps: anything below them; nothing imports an app.
  node: [
    ...SERVICE,
    "engine",
    "ordering",
    "network-libp2p",
    "ledger-io",
    "settings",
    "sqlite",
    "precharter",
    "dashboard",
    // It reads the stages of deposits for an observer that has no endpoint of the consumer's chain.
    "deposits",
  ],
  submitter: [...SERVICE, "engine", "store-postgres", "ledger-io", "settings", "dashboard"],
  cli: [
    ...ADAPTERS,
    ...LEDGER,
    "ledger-io",
    "engine",
    "ordering",
    "settings",
    "backup",
    "pki",
    "precharter",
    "provision",
    "deposits",
    "observer",
    "relay",
    ...LOCAL_CLUSTERS,
  ],
};

export const APPS = ["node", "submitter", "cli"];

/** May start apps as processes of their own, and so depend on them without importing them. */
export const LAUNCHERS = ["cli", "localcluster"];

/** Vendors of the packages whose purity is a rule of its own. The others' are what their package.json says. */
export const FIXED_VENDORS: Readonly<Record<string, readonly string[]>> = {
  core: ["@noble/hashes", "@scure/base", "hash-wasm"],
  ports: [],
  runtime: [],
  tlog: [],
  consensus: [],
  ledger: [],
  api: ["zod"],
};

/** Node's own modules: not at all, as types only, or freely (the rest). */
export const NODE_BUILTINS: Readonly<Record<string, "none" | "types">> = {
  core: "none",
  tlog: "none",
  consensus: "none",
  ledger: "none",
  ports: "types",
  runtime: "none",
  engine: "none",
  api: "none",
};

/** Which other folders each folder of the engine may import. A folder is named by who runs it. */
const ENGINE_FOLDERS: Readonly<Record<string, readonly string[]>> = {
  shared: [],
  // It guards a trustee's key, so it may not lean on the code that asks for signatures.
  trustee: ["shared"],
  etcd: ["shared", "trustee"],
  delivery: ["shared"],
  submitter: ["shared", "delivery"],
};

const LOG_BASE = ["replicated", "storage", "peers"];

/** The layers of the trustees' log, lowest first. A folder may import only folders above it here. */
const ORDERING_FOLDERS: Readonly<Record<string, readonly string[]>> = {
  // All trustees must compute the same here, or their states diverge.
  replicated: [],
  storage: ["replicated"],
  peers: ["replicated", "storage"],
  mempool: LOG_BASE,
  delivery: LOG_BASE,
  reports: [...LOG_BASE, "mempool"],
  handover: [...LOG_BASE, "mempool", "delivery"],
  snapshots: [...LOG_BASE, "handover"],
  host: [...LOG_BASE, "mempool", "delivery", "reports", "handover", "snapshots"],
};

/** The way to a chain, lowest first. The files at the top send a person's calls, or are entries. */
const CHAIN_FOLDERS: Readonly<Record<string, readonly string[]>> = {
  rpc: [],
  signer: ["rpc"],
  logs: ["rpc"],
  heads: ["rpc"],
  stalls: ["rpc", "heads"],
  // The recorder's code and encodings. It sends no request.
  recorder: ["rpc"],
  client: ["rpc", "logs", "heads", "recorder"],
  // A cluster's chain: it reads the recorder through the client.
  records: ["rpc", "logs", "heads", "recorder", "client"],
  calls: ["rpc", "signer", "stalls", "client"],
  // Only the package's entries import it.
  bridge: ["rpc", "signer", "logs", "heads", "client", "calls"],
  // The released entry of the consumer kit.
  consumer: ["bridge"],
};

/** The command line's groups. The files at the top put them together. */
const CLI_FOLDERS: Readonly<Record<string, readonly string[]>> = {
  shell: [],
  client: ["shell"],
  doctor: ["shell"],
  cluster: ["shell", "client", "doctor"],
  bridge: ["shell", "client", "doctor", "cluster"],
  local: ["shell", "client", "doctor", "cluster"],
};

/** The packages with rules for their folders. A folder may import only earlier folders, and `BASE_FILES`. */
export const FOLDERS: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> = {
  engine: ENGINE_FOLDERS,
  ordering: ORDERING_FOLDERS,
  "chain-evm": CHAIN_FOLDERS,
  cli: CLI_FOLDERS,
  deposits: {
    rules: [],
    source: [],
    pause: ["rules"],
    standing: ["rules", "source"],
    guard: ["rules", "source", "standing"],
  },
  // The watch distrusts the cluster, so it shares no code with the voter.
  observer: {
    funds: [],
    routes: [],
    voting: [],
    watch: [],
    tracker: [],
    report: ["funds", "watch", "tracker"],
  },
};

/** The files at a package's top that its folders may import. They import only each other. */
export const BASE_FILES: Readonly<Record<string, readonly string[]>> = {
  deposits: ["errors.ts", "health.ts", "limits.ts"],
  observer: ["errors.ts", "limits.ts", "metrics.ts", "runner.ts", "sole-provider.ts", "state.ts"],
};

/** Of the packages that `cli` may import, those that the files of a folder may not. */
export const CLI_EXCLUDES: Readonly<Record<string, readonly string[]>> = {
  // These run in production. `localcluster/apps` only finds the installed programs.
  ".": ["localcluster"],
  shell: ["localcluster"],
  client: ["localcluster"],
  doctor: ["localcluster"],
  cluster: ["localcluster"],
  bridge: ["localcluster"],
  "bridge/payments": [...LOCAL_CLUSTERS, "observer", "relay"],
};

/** The bridge's packages and entries. */
export const BRIDGE_MODULES: readonly string[] = [
  "@quorate/chain-evm/internal/bridge",
  "@quorate/deposits",
  "@quorate/observer",
  "@quorate/relay",
];

/** The only folders that may import them. A reader who wants only the threshold vote skips these. */
export const BRIDGE_FOLDERS: readonly string[] = [
  "deposits/src",
  "observer/src",
  "relay/src",
  "node/src/observers",
  "cli/src/bridge",
  "cli/src/local",
];

/** All that `replicated` may import from outside its package: any name of a module, or those listed. */
export const REPLICATED_IMPORTS: Readonly<Record<string, readonly string[] | "any">> = {
  "@quorate/consensus": "any",
  "@quorate/core": "any",
  "@quorate/ledger": "any",
  "@quorate/ports": [
    "Anchor",
    "BanEntry",
    "Change",
    "LedgerAppend",
    "LedgerStore",
    "StandaloneViolation",
    "VoteSigner",
  ],
  // Tracing listens to the rules, and returns nothing to them.
  "@quorate/ports/internal": ["BlockTrace"],
  "lru-cache": "any",
  "node:crypto": ["createHash"],
};
