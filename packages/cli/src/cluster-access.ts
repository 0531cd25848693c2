import { readFile } from "node:fs/promises";
import {
  createEvmChain,
  loadKeyFile,
  recorderAddressOf,
  recoverSigner,
  sendCall,
} from "@quorate/chain-evm";
import { createEd25519 } from "@quorate/crypto-sodium";
import { bansInForce, TrustedCharters } from "@quorate/engine";
import { withClusterStore } from "@quorate/localcluster";
import type {
  Chain,
  ChainReceipt,
  CharterProposals,
  ClusterConfig,
  Hex,
  TallyStore,
} from "@quorate/ports";
import {
  createCharterFile,
  describeProblems,
  loadSettings,
  type NodeSettings,
  nodeSchema,
  type SubmitterSettings,
  securityOf,
  submitterSchema,
} from "@quorate/settings";
import { createLogger, systemClock } from "@quorate/telemetry";
import { CliError, usageError } from "./failure.ts";
import type { Terminal } from "./terminal.ts";

/** What commands about charters and certificates work with. */
export interface ClusterAccess {
  readonly store: CharterProposals &
    Pick<TallyStore, "readConfig" | "readPresence" | "listTransactions" | "read">;
  readonly chain: Pick<Chain, "domain" | "encodeAdvance" | "encodeDelivery" | "balanceWei">;
  /** The charters as signatures and the contract support them, never as etcd alone tells them. */
  readonly config: ClusterConfig;
  /** Those of etcd's bans that these charters verify, and that have not ended. */
  readonly bans: ReturnType<typeof bansInForce>;
  /** The newest block's time, in seconds since the Unix epoch: by it proposals end. */
  readonly nowSeconds: number;
  /** Of the trustee whose configuration it is; null for the submitter's. */
  readonly evmKeyFile: string | null;
  /** Calls the contract, paid by a key in a file, and waits until that is in a block. Rejects with ChainError. */
  readonly send: (data: Hex, keyFile: string) => Promise<ChainReceipt>;
}

export interface ConfigOption {
  readonly config?: string;
}

/** Where a trustee's own commands find their configuration: they are given from its directory. */
const CONFIG_DEFAULT = "node.json";

/**
 * Opens the cluster that a process's configuration names, for one task. Verifies its charters first, as the process does.
 * @throws CliError, StoreError, ChainError
 */
export async function withCluster<T>(
  { config }: ConfigOption,
  terminal: Terminal,
  task: (cluster: ClusterAccess) => Promise<T>,
): Promise<T> {
  const file = config ?? process.env["QUORATE_CONFIG"] ?? CONFIG_DEFAULT;
  const settings = await settingsIn(file);
  const { clusterId, charter: first, etcd } = settings;
  const { factoryAddress, finality, pollMs, ...place } = settings.chain;
  const kept = createCharterFile(settings.chartersFile);
  const clock = systemClock();
  const logger = createLogger({ level: "error", pretty: false, destination: "stderr" });
  const chain = createEvmChain(
    { ...place, clusterId, headPollIntervalMs: pollMs },
    { clock, logger },
  );
  await chain.start();
  try {
    return await withClusterStore(
      { clusterId, etcdHosts: etcd.hosts, security: securityOf(etcd) },
      async (store) => {
        const charters = new TrustedCharters(
          { clusterId, first, finality },
          {
            store,
            chain,
            clock,
            logger,
            recover: recoverSigner,
            addressOf: (charter) => recorderAddressOf(charter, factoryAddress),
            // The process's own file: it is read, and written by nobody else.
            file: { load: (options) => kept.load(options), save: async () => {} },
          },
        );
        const verified = await charters.follow();
        if (charters.problem !== null)
          terminal.note(terminal.style.warn(`warning: ${charters.problem}`));
        return await task({
          store,
          chain,
          config: verified,
          bans: bansInForce((await store.readBans()).bans, verified, (...signed) =>
            createEd25519().verify(...signed),
          ),
          nowSeconds: Number((await chain.head()).timestampSeconds),
          evmKeyFile: "evmKeyFile" in settings ? settings.evmKeyFile : null,
          send: async (data, keyFile) =>
            await sendCall(
              { ...place, privateKey: await loadKeyFile(keyFile) },
              { to: place.contractAddress, data },
              { clock, logger },
            ),
        });
      },
    );
  } finally {
    await chain.stop();
  }
}

async function settingsIn(file: string): Promise<NodeSettings | SubmitterSettings> {
  const env = process.env;
  const loaded =
    (await kindOf(file)) === "node"
      ? loadSettings({ schema: nodeSchema, file, env })
      : loadSettings({ schema: submitterSchema, file, env });
  if (loaded.ok) return loaded.value;
  if (loaded.error.some(({ path }) => path === "(file)"))
    throw usageError(
      `there is no configuration in ${file}: name a node's or the submitter's with --config`,
    );
  throw new CliError(describeProblems(loaded.error));
}

/** A configuration says by its settings whose it is; what can't be read is said by whoever loads it. */
export async function kindOf(file: string | null): Promise<"node" | "submitter"> {
  if (process.env["QUORATE_POSTGRES_URL"] !== undefined) return "submitter";
  if (file === null) return "node";
  const tree: unknown = await readFile(file, "utf8")
    .then(JSON.parse)
    .catch(() => null);
  const has = (key: string): boolean =>
    typeof tree === "object" && tree !== null && Object.hasOwn(tree, key);
  if (has("nodeId") || has("network")) return "node";
  return has("postgres") || has("sender") || has("signer") ? "submitter" : "node";
}
