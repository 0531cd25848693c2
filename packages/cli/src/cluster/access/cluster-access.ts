import { existsSync } from "node:fs";
import { join } from "node:path";
import { LogFiles } from "@quorate/bft-mode/ordering";
import { valueBitsOf } from "@quorate/core";
import type {
  Chain,
  ChainReceipt,
  CharterProposals,
  ClusterConfig,
  Hex,
  TallyStore,
  TransactionLists,
} from "@quorate/core/ports";
import { bansInForce, TrustedCharters } from "@quorate/engine";
import type { EtcdTallyStore } from "@quorate/etcd-mode/etcd-store";
import {
  createEvmChain,
  loadKeyFile,
  openTrusteeKey,
  recorderAddressOf,
  recoverSigner,
  sendCall,
  type TrusteeKey,
} from "@quorate/evm";
import { toolDependencies, withClusterStore } from "@quorate/founding";
import { verifyEd25519 as verify } from "@quorate/platform/crypto";
import {
  createCharterFile,
  evmKeySourceOf,
  peekEtcdSize,
  securityOf,
} from "@quorate/platform/settings";
import { flag } from "../../shell/command.ts";
import { configFileOf, settingsIn } from "../../shell/config/process-config.ts";
import { type CommandContext, type ListedGuard } from "../../shell/context.ts";
import { CliError } from "../../shell/failure.ts";
import type { Output } from "../../shell/terminal.ts";

/** The store, chain and keys that the charter and certificate commands use. */
export interface ClusterAccess {
  readonly store: CharterProposals &
    Pick<TallyStore, "readConfig" | "readPresence" | "read"> &
    TransactionLists;
  /** The same object as `store` in etcd mode. Undefined in BFT mode. */
  readonly etcd?: EtcdTallyStore | undefined;
  /** The same object as `store` in BFT mode. Undefined in etcd mode. */
  readonly log?: LogFiles | undefined;
  readonly chain: Pick<
    Chain,
    "domain" | "encodeAdvance" | "encodeDelivery" | "balanceWei" | "charterAt" | "head"
  >;
  /** The charters, verified against their signatures and the contract. etcd is not trusted. */
  readonly config: ClusterConfig;
  /** The stored bans that are valid under these charters and still in force. */
  readonly bans: ReturnType<typeof bansInForce>;
  /** The newest block's time, in seconds since the Unix epoch. Proposals expire by this clock. */
  readonly nowSeconds: number;
  /** Opens the configured trustee's EVM key. Returns null for a submitter's configuration. */
  readonly openOwnKey: () => TrusteeKey | null;
  /**
   * Reads the guards that the node knows. Absent if the cluster has 64-bit values, because a bridge
   * needs 256-bit values.
   */
  readonly readGuards?: (() => Promise<readonly ListedGuard[]>) | undefined;
  /**
   * Calls the recorder, and waits until the transaction is mined. `key` pays for gas, and is either
   * a trustee's key or the path of a key file. Rejects with ChainError.
   */
  readonly send: (data: Hex, key: TrusteeKey | string) => Promise<ChainReceipt>;
}

export const PAY_WITH = flag(
  "--pay-with <file>",
  "file with the private key that pays for gas (default: the trustee's own)",
);

/** Wraps a task as a command's `run`, and opens the cluster of `--config` for the task. */
export function onCluster<Values extends { readonly config: string | undefined }>(
  task: (values: Values, out: Output, cluster: ClusterAccess) => Promise<void>,
) {
  return (values: Values, out: Output, { readGuards }: CommandContext) =>
    withCluster(values.config, out, (cluster) => task(values, out, cluster), readGuards);
}

/**
 * Opens the cluster that a node's or submitter's configuration names, runs one task, and closes the
 * connections. The charters are verified first, as the node or submitter would.
 * @param readGuards needed by a task that may remove a trustee
 * @throws CliError, StoreError, ChainError
 */
export async function withCluster<T>(
  config: string | undefined,
  out: Output,
  task: (cluster: ClusterAccess) => Promise<T>,
  readGuards?: CommandContext["readGuards"],
): Promise<T> {
  const file = configFileOf(config);
  const settings = settingsIn(file);
  const { clusterId, charter: first, etcd } = settings;
  const { factoryAddress, finality, pollMs, ...place } = settings.chain;
  const kept = createCharterFile(settings.chartersFile);
  const tools = toolDependencies();
  const chain = createEvmChain({ ...place, clusterId, headPollIntervalMs: pollMs }, tools);
  await chain.start();
  try {
    const where = { clusterId, etcdHosts: etcd.hosts, security: securityOf(etcd) };
    const run = async (store: LogFiles | EtcdTallyStore): Promise<T> => {
      const charters = new TrustedCharters(
        { clusterId, first, finality },
        {
          ...tools,
          store,
          repairs: store instanceof LogFiles ? null : store,
          chain,
          recover: recoverSigner,
          addressOf: (charter) => recorderAddressOf(charter, factoryAddress),
          // Only the node or submitter may write its charter file, so `save` does nothing here.
          file: { load: (options) => kept.load(options), save: async () => {} },
        },
      );
      const verified = await charters.follow();
      if (charters.problem !== null) out.warn(charters.problem);
      return await task({
        store,
        etcd: store instanceof LogFiles ? undefined : store,
        log: store instanceof LogFiles ? store : undefined,
        chain,
        config: verified,
        bans: bansInForce((await store.readBans()).bans, verified, verify),
        nowSeconds: Number((await chain.head()).timestampSeconds),
        openOwnKey: () =>
          "evmKeyFile" in settings ? openTrusteeKey(evmKeySourceOf(settings), tools) : null,
        readGuards:
          readGuards && valueBitsOf(verified.set) === 256
            ? () => readGuards(file, settings)
            : undefined,
        send: async (data, key) => {
          const payer =
            typeof key === "string"
              ? { ...place, privateKey: await loadKeyFile(key) }
              : { ...place, signer: key.signer };
          return await sendCall(payer, { to: place.contractAddress, data }, tools);
        },
      });
    };
    if (!("order" in settings) || settings.order === "etcd")
      return await withClusterStore({ ...where, storedSize: peekEtcdSize(settings) }, run);
    const { directory } = settings.consensus;
    if (!existsSync(join(directory, "state.db")))
      throw new CliError(
        `${directory} holds no log: run this command on the node's machine, after the node has started once`,
      );
    const log = new LogFiles(directory);
    return await run(log).finally(() => log.close());
  } finally {
    await chain.stop();
  }
}
