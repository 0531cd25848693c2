import {
  isRecord,
  type Charter,
  type EvmAddress,
  hexToBytes,
  makeCharter,
  type Signature,
  type SigningDomain,
} from "@quorate/core";
import type { CertificateSigner, ChainReceipt, Hex } from "@quorate/ports";
import type { TestClusterOptions } from "@quorate/testkit";
import { decodeErrorResult, encodeFunctionData, hashTypedData } from "viem";

import { type AnvilWorld, evmCluster } from "./anvil-world.ts";
import { deployRecorder } from "../deploy.ts";
import { addressHex, parseHex } from "../rpc/hex.ts";
import { recorderAbi } from "../recorder/recorder.generated.ts";
import { charterStruct, signatureStruct } from "../recorder/recorder-codec.ts";
import { createListLogger, systemClock } from "./test-world.ts";
import {
  DOCUMENT_TYPES,
  type TypedDocument,
  typedCharter,
  typedDomain,
} from "./typed-documents.ts";

const abi = recorderAbi;

/** What is signed and sent; anything may differ from what was signed. */
export interface Batch {
  readonly keys: readonly Hex[];
  readonly values: readonly bigint[];
}

/** One contract on Anvil with its trustees, called by the ABI alone: what our client would never send must be refused too. */
export class RecorderStage {
  readonly world: AnvilWorld;
  readonly domain: SigningDomain;
  readonly first: Charter;
  /** In the order of their addresses. */
  readonly signers: readonly CertificateSigner[];

  private constructor(world: AnvilWorld, address: EvmAddress, options: TestClusterOptions) {
    const { set, nodes } = evmCluster(options);
    this.world = world;
    this.domain = { chainId: set.chainId, contract: address };
    this.first = set;
    this.signers = nodes
      .map(({ certifier }) => certifier)
      .toSorted((a, b) => (a.address < b.address ? -1 : 1));
  }

  static async of(world: AnvilWorld, options: TestClusterOptions): Promise<RecorderStage> {
    const { chainId, rpcUrl, accounts } = world.anvil;
    const payer = { rpcUrls: [rpcUrl], chainId, privateKey: accounts[3]?.privateKey ?? "" };
    const dependencies = { clock: systemClock, logger: createListLogger() };
    const { set: first } = evmCluster(options);
    const { address } = await deployRecorder(payer, { first }, dependencies);
    return new RecorderStage(world, address, options);
  }

  /** Signatures in the order given, by the trustees' places in the order of addresses. */
  sign(
    document: TypedDocument,
    by: readonly number[],
    domain: SigningDomain = this.domain,
  ): readonly Signature[] {
    const digest = hexToBytes(
      hashTypedData({ types: DOCUMENT_TYPES, domain: typedDomain(domain), ...document }).slice(2),
    );
    return by.map((place) => {
      const signer = this.signers[place];
      if (signer === undefined) throw new Error(`there is no trustee ${place}`);
      return signer.sign(digest);
    });
  }

  signResults(
    { keys, values }: Batch,
    by: readonly number[],
    charter: Charter = this.first,
  ): readonly Signature[] {
    const message = { charter: charter.fingerprint, keys, values };
    return this.sign({ primaryType: "Results", message }, by);
  }

  record(
    { keys, values }: Batch,
    signatures: readonly Signature[],
    charter: Charter = this.first,
  ): Hex {
    const args = [charterStruct(charter), keys, values, signatures.map(signatureStruct)] as const;
    return encodeFunctionData({ abi, functionName: "record", args });
  }

  /** The next charter as its terms say, signed by trustees of the current one. */
  advance(next: Charter, by: readonly number[], current: Charter = this.first): Hex {
    const signatures = this.sign(typedCharter(next), by).map(signatureStruct);
    const args = [charterStruct(current), charterStruct(next), signatures] as const;
    return encodeFunctionData({ abi, functionName: "advance", args });
  }

  /** A charter that nobody can make, without signatures: its form is looked at first. */
  advanceRaw(next: ReturnType<typeof charterStruct>): Hex {
    return encodeFunctionData({
      abi,
      functionName: "advance",
      args: [charterStruct(this.first), next, []],
    });
  }

  anchor(size: bigint, by: readonly number[], charter: Charter = this.first): Hex {
    const root: Hex = `0x${"ab".repeat(32)}`;
    const message = { charter: charter.fingerprint, size, root };
    const signatures = this.sign({ primaryType: "Anchor", message }, by).map(signatureStruct);
    const args = [charterStruct(charter), size, root, signatures] as const;
    return encodeFunctionData({ abi, functionName: "anchor", args });
  }

  /** The custom error that a call reverts with at the newest block's time; null when it would go through. */
  async revertOf(data: Hex): Promise<string | null> {
    return await revertOf(this.world, { to: this.domain.contract, data });
  }

  /** Sends a call. @param atSeconds the time of its block */
  async send(data: Hex, atSeconds?: number): Promise<ChainReceipt> {
    if (atSeconds !== undefined) await this.world.rpc("evm_setNextBlockTimestamp", atSeconds);
    return await this.world.transact(data, { to: this.domain.contract });
  }

  async nowSeconds(): Promise<number> {
    return Number((await this.world.chain.head()).timestampSeconds);
  }

  /** Size and root of the last checkpoint. */
  async anchored(): Promise<readonly [bigint, Hex]> {
    const to = addressHex(this.domain.contract);
    const read = async (functionName: "anchoredSize" | "anchoredRoot"): Promise<Hex> => {
      const data = encodeFunctionData({ abi, functionName });
      return parseHex(await this.world.rpc("eth_call", { to, data }, "latest")) ?? "0x";
    };
    return [BigInt(await read("anchoredSize")), await read("anchoredRoot")];
  }
}

/** The next charter of the same trustees with whatever changes; it need not be one that the contract takes. */
export function nextCharter(
  current: Charter,
  changes: Partial<Parameters<typeof makeCharter>[0]>,
): Charter {
  const epoch = (current.epoch + 1) as Charter["epoch"];
  const made = makeCharter({ ...current, epoch, previous: current.fingerprint, ...changes });
  if (!made.ok) throw new Error(made.error.join("; "));
  return made.value;
}

/** The custom error of a call, or of a creation where `to` is missing; null when it goes through. */
export async function revertOf(
  { anvil, submitter }: AnvilWorld,
  call: { readonly to?: EvmAddress; readonly data: Hex },
): Promise<string | null> {
  const response = await fetch(anvil.rpcUrl, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({
      jsonrpc: "2.0",
      id: 1,
      method: "eth_call",
      params: [{ from: submitter.address, gas: "0x1000000", ...call }, "latest"],
    }),
  });
  const body: unknown = await response.json();
  if (!isRecord(body)) throw new Error("no JSON-RPC answer");
  if (!isRecord(body["error"])) return null;
  const revert = parseHex(body["error"]["data"]);
  if (revert === null || revert === "0x") return "plain revert";
  const { errorName, args } = decodeErrorResult({ abi, data: revert });
  // viem leaves `args` out when there are none, whatever its types say.
  return `${errorName}(${(args ?? []).map((arg) => String(arg).toLowerCase()).join(", ")})`;
}
