import { createECDH } from "node:crypto";
import { json } from "node:stream/consumers";
import { bytesToHex, hexToBytes, keccak256, PROBE_DOCUMENT, signingDigest } from "@quorate/core";
import { createCertificateSigner, createLocalSigner } from "@quorate/evm";
import { makeEvmKey } from "@quorate/founding";
import { serve } from "./fixtures.ts";

/**
 * A stand-in for Web3Signer in eth1 mode, until the test ends. Like the program, it signs transactions
 * for its own chain, and its REST API takes a public key and hashes the data. The probe is the only
 * typed document that it knows.
 */
export async function startSigner(chainId: number, key = makeEvmKey().key) {
  /** A test may change these. `wrong` names the call that another key signs. */
  const state = { chainId, wrong: "", hasRest: true, authorization: "" };
  const keyFor = (call: string) => ({ privateKey: state.wrong === call ? makeEvmKey().key : key });
  const { address } = createLocalSigner({ privateKey: key });
  const pair = createECDH("secp256k1");
  pair.setPrivateKey(key.slice(2), "hex");
  const methods = {
    eth_accounts: async () => [address],
    eth_signTypedData: async ([, data]) => {
      const { chainId, verifyingContract: contract } = JSON.parse(data).domain;
      const digest = signingDigest(PROBE_DOCUMENT.id, { chainId, contract });
      return createCertificateSigner(keyFor("eth_signTypedData")).sign(digest);
    },
    eth_signTransaction: async ([asked]) => {
      const { raw } = await createLocalSigner(keyFor("eth_signTransaction")).sign({
        ...asked,
        chainId: state.chainId,
        nonce: BigInt(asked.nonce),
        gasLimit: BigInt(asked.gas),
        valueWei: BigInt(asked.value),
        fees: {
          maxFeePerGasWei: BigInt(asked.maxFeePerGas),
          maxPriorityFeePerGasWei: BigInt(asked.maxPriorityFeePerGas),
        },
      });
      return `0x${bytesToHex(raw)}`;
    },
  };
  const url = await serve(async (request, response) => {
    const { id, method, params, data } = await json(request);
    const path = new URL(request.url, "http://localhost").pathname;
    if ((request.headers.authorization ?? "") !== state.authorization)
      return response.writeHead(401).end();
    if (path === "/")
      return response.end(
        JSON.stringify({ jsonrpc: "2.0", id, result: await methods[method](params) }),
      );
    if (!state.hasRest || path !== `/api/v1/eth1/sign/0x${pair.getPublicKey("hex").slice(2)}`)
      return response.writeHead(404).end();
    const digest = keccak256(hexToBytes(data.slice(2)));
    return response.end(createCertificateSigner(keyFor("rest")).sign(digest));
  });
  return { url, address, state, flags: ["--signer", url, "--signer-address", address] };
}
