import { dirname, join } from "node:path";
import {
  attemptIdOf,
  guardCalls,
  logHashOf,
  logKeyOf,
  type ObservedLog,
} from "@quorate/bridge/chain";
import {
  type Bytes32,
  batchIdOf,
  type Charter,
  parseTxId,
  parseWideValue,
  type Signature,
  signingDigest,
  unwrap,
} from "@quorate/core";
import type { CertificateSigner, Hex } from "@quorate/core/ports";
import type { LocalCluster } from "@quorate/dev/cluster";
import { createCertificateSigner, encodeDelivery, readKeyFile, sendCall } from "@quorate/evm";
import { toolDependencies } from "@quorate/founding";
import { accountOf, type GuardedStage } from "./guarded-stage.ts";

/** Encodes a number or an address as a 32-byte word of an event log. */
const wordOf = (value: bigint | number | string): Hex =>
  `0x${BigInt(value).toString(16).padStart(64, "0")}`;

/** Simulates attackers who hold the EVM keys of t trustees of a local cluster. */
export class Thieves {
  /**
   * The thieves' account. It starts with no ether and pays no gas, so its balance is exactly the
   * loss.
   */
  static readonly RECIPIENT = `0x${"bad0".repeat(10)}`;
  /** The charter that the thieves sign under. `signers` holds the stolen keys of its trustees. */
  charter: Charter;
  signers: readonly CertificateSigner[];
  readonly #stage: GuardedStage;
  readonly #cluster: LocalCluster;
  #invented = 0;

  /** Takes the keys of the first t trustees from their folders. */
  constructor(stage: GuardedStage, cluster: LocalCluster) {
    this.#stage = stage;
    this.#cluster = cluster;
    this.charter = cluster.set;
    this.signers = cluster.nodes
      .slice(0, cluster.set.threshold)
      .map(({ configFile }) => readKeyFile(join(dirname(configFile), "evm.key")))
      .map((privateKey) => createCertificateSigner({ privateKey }));
  }

  /**
   * Forges a copy of a real deposit that pays this amount to the thieves. The copy has the
   * deposit's key, which identifies the event log's position on the source chain.
   */
  swap(deposit: ObservedLog, amountWei: bigint): ObservedLog {
    const { transactionHash, ordinal, topics } = deposit;
    const own = [...topics.slice(0, 1), wordOf(Thieves.RECIPIENT)];
    return { transactionHash, ordinal, topics: own, data: wordOf(amountWei) };
  }

  /** A forged deposit modelled on `like`, in a transaction that the source chain never had. */
  invent(like: ObservedLog, amountWei: bigint): ObservedLog {
    return this.swap({ ...like, transactionHash: wordOf(++this.#invented) }, amountWei);
  }

  /** Puts the logs' hashes into the recorder, without any vote. */
  async record(logs: readonly ObservedLog[], attempt: number): Promise<void> {
    const { charter } = this;
    const { route } = this.#stage.bridge;
    const items = logs.map((log) => ({
      txId: unwrap(parseTxId(attemptIdOf(logKeyOf(route, log), attempt))),
      value: unwrap(parseWideValue(BigInt(logHashOf(route, log)))),
    }));
    const batch = { kind: "results", charter: charter.fingerprint, items } as const;
    const signatures = this.sign(batchIdOf(batch, charter.clusterId));
    await this.callRecorder(encodeDelivery({ charter, certificate: { batch, signatures } }));
  }

  /**
   * Submits an event log to the guard for payment.
   * @returns `paid`, `held`, or the name of the guard's error
   */
  async present(log: ObservedLog, attempt: number): Promise<string> {
    const { bridge, destination } = this.#stage;
    const { privateKey } = accountOf(destination, "thieves");
    const outcome = await bridge.send(guardCalls.present(log, attempt), privateKey);
    return outcome.kind === "refused" ? outcome.error : (outcome.events[0]?.kind ?? "no event");
  }

  /** Approves holds of an approval guard with the guardian keys of the same t trustees. */
  async approve(logs: readonly ObservedLog[]): Promise<void> {
    const { bridge, guardians } = this.#stage;
    const call = guardCalls.approveHolds(logs.map((log) => logHashOf(bridge.route, log)));
    const stolen = guardians.slice(0, this.#cluster.set.threshold);
    await Promise.all(stolen.map(({ privateKey }) => bridge.send(call, privateKey)));
  }

  /** Signs with each stolen key. The recorder requires the signatures sorted by signer address. */
  sign(document: Bytes32): Signature[] {
    const domain = { chainId: this.charter.chainId, contract: this.#cluster.recorder.address };
    return this.signers
      .toSorted((a, b) => (a.address < b.address ? -1 : 1))
      .map((signer) => signer.sign(signingDigest(document, domain)));
  }

  async callRecorder(data: Hex): Promise<void> {
    const { destination, signal } = this.#stage;
    const { privateKey } = accountOf(destination, "thieves");
    const payer = { rpcUrls: [destination.rpcUrl], chainId: destination.chainId, privateKey };
    const call = { to: this.#cluster.recorder.address, data };
    await sendCall(payer, call, toolDependencies(), { signal });
  }
}
