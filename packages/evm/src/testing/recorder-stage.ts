import {
  type Charter,
  hexToBytes,
  isRecord,
  makeCharter,
  type Signature,
  unwrap,
} from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import { askRpc } from "@quorate/dev/servers";
import type { TestClusterOptions } from "@quorate/testkit";
import { decodeErrorResult, encodeFunctionData, hashTypedData } from "viem";
import { expect } from "vitest";
import { deployRecorder } from "../deploy.ts";
import { recorderAbi as abi } from "../recorder/recorder.generated.ts";
import { charterStruct, signatureStruct } from "../recorder/recorder-codec.ts";
import { parseHex } from "../rpc/hex.ts";
import { type AnvilWorld, evmCluster } from "./anvil-world.ts";
import { parts } from "./test-world.ts";
import {
  DOCUMENT_TYPES,
  type TypedDocument,
  typedCharter,
  typedDomain,
} from "./typed-documents.ts";

/** What is signed and sent; anything may differ from what was signed. */
export interface Batch {
  readonly keys: readonly Hex[];
  readonly values: readonly bigint[];
}

/** Trustees by their places in the order of addresses. */
type By = readonly number[];

/** One contract on Anvil with its trustees, called by the ABI alone: what our client would never send must be refused too. */
export async function recorderStage(world: AnvilWorld, options: TestClusterOptions) {
  const { set: first, nodes } = evmCluster(options);
  const { address: to } = await deployRecorder(world.payer(3), { first }, parts());
  const domain = { chainId: first.chainId, contract: to };
  const signers = nodes
    .map((node) => node.certifier)
    .sort((a, b) => (a.address < b.address ? -1 : 1));

  const sign = (document: TypedDocument, by: By, where = domain): readonly Signature[] => {
    const hash = hashTypedData({ types: DOCUMENT_TYPES, domain: typedDomain(where), ...document });
    return by.map(
      (at) => signers[at]?.sign(hexToBytes(hash.slice(2))) ?? expect.fail("no trustee"),
    );
  };
  const signResults = (batch: Batch, by: By = [0, 1, 2], { fingerprint: charter } = first) =>
    sign({ primaryType: "Results", message: { charter, ...batch } }, by);
  /** @param next may be one that nobody can make: its form is looked at before its signatures */
  const advanceRaw = (
    next: ReturnType<typeof charterStruct>,
    signatures: readonly Signature[] = [],
    current = first,
  ) => {
    const args = [charterStruct(current), next, signatures.map(signatureStruct)] as const;
    return encodeFunctionData({ abi, functionName: "advance", args });
  };
  const read = (functionName: "anchoredSize" | "anchoredRoot") =>
    world.rpc("eth_call", { to, data: encodeFunctionData({ abi, functionName }) }, "latest");

  return {
    domain,
    first,
    signers,
    sign,
    signResults,
    advanceRaw,
    record: (batch: Batch, signatures = signResults(batch), charter = first): Hex => {
      const signed = signatures.map(signatureStruct);
      const args = [charterStruct(charter), batch.keys, batch.values, signed] as const;
      return encodeFunctionData({ abi, functionName: "record", args });
    },
    /** The next charter as its terms say, signed by trustees of the current one. */
    advance: (next: Charter, by: By, current = first): Hex =>
      advanceRaw(charterStruct(next), sign(typedCharter(next), by), current),
    anchor: (size: bigint, by: By, charter = first): Hex => {
      const root: Hex = `0x${"ab".repeat(32)}`;
      const message = { charter: charter.fingerprint, size, root };
      const signatures = sign({ primaryType: "Anchor", message }, by).map(signatureStruct);
      const args = [charterStruct(charter), size, root, signatures] as const;
      return encodeFunctionData({ abi, functionName: "anchor", args });
    },
    /** The custom error that a call reverts with at the newest block's time; null when it would go through. */
    revertOf: (data: Hex) => revertOf(world, { to, data }),
    /** Sends a call. @param atSeconds the time of its block */
    send: async (data: Hex, atSeconds?: number) => {
      if (atSeconds !== undefined) await world.rpc("evm_setNextBlockTimestamp", atSeconds);
      return await world.transact(data, { to });
    },
    /** Size and root of the last checkpoint. */
    anchored: async () => [BigInt(String(await read("anchoredSize"))), await read("anchoredRoot")],
  };
}

/** The next charter of the same trustees with whatever changes; it need not be one that the contract takes. */
export function nextCharter(current: Charter, changes: Partial<Parameters<typeof makeCharter>[0]>) {
  const epoch = (current.epoch + 1) as Charter["epoch"];
  return unwrap(makeCharter({ ...current, epoch, previous: current.fingerprint, ...changes }));
}

/** The custom error of a call, or of a creation where `to` is missing; null when it goes through. */
export async function revertOf({ anvil, submitter }: AnvilWorld, call: object) {
  const params = [{ from: submitter.address, gas: "0x1000000", ...call }, "latest"];
  const { error } = (await askRpc(anvil.rpcUrl, "eth_call", params)) ?? expect.fail("no answer");
  if (!isRecord(error)) return null;
  const revert = parseHex(error["data"]);
  if (revert === null || revert === "0x") return "plain revert";
  const { errorName, args } = decodeErrorResult({ abi, data: revert });
  // viem leaves `args` out when there are none, whatever its types say.
  return `${errorName}(${(args ?? []).map((arg) => String(arg).toLowerCase()).join(", ")})`;
}
