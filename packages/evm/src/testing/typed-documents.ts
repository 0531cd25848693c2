import type { Charter, SigningDomain } from "@quorate/core";
import type { TypedDataParameter } from "viem";

import { addressHex } from "../rpc/hex.ts";
import { charterStruct } from "../recorder/recorder-codec.ts";

// The signed documents as any other program would write them down for its EIP-712 library. Tests hold core and the contract
// against it.

type DocumentType = "Charter" | "Results" | "Aborts" | "Anchor";

export const DOCUMENT_TYPES: Record<DocumentType, readonly TypedDataParameter[]> = {
  Charter: [
    { name: "epoch", type: "uint64" },
    { name: "previous", type: "bytes32" },
    { name: "threshold", type: "uint64" },
    { name: "signers", type: "address[]" },
    { name: "document", type: "bytes32" },
    { name: "validUntil", type: "uint64" },
  ],
  Results: [
    { name: "charter", type: "bytes32" },
    { name: "keys", type: "bytes32[]" },
    { name: "values", type: "uint64[]" },
  ],
  Aborts: [
    { name: "charter", type: "bytes32" },
    { name: "keys", type: "bytes32[]" },
  ],
  Anchor: [
    { name: "charter", type: "bytes32" },
    { name: "size", type: "uint64" },
    { name: "root", type: "bytes32" },
  ],
};

export interface TypedDocument {
  readonly primaryType: DocumentType;
  /** Its fields by name. */
  readonly message: Record<string, unknown>;
}

export function typedCharter(charter: Charter): TypedDocument {
  return { primaryType: "Charter", message: charterStruct(charter) };
}

export function typedDomain({ chainId, contract }: SigningDomain) {
  return { name: "Quorate", version: "1", chainId, verifyingContract: addressHex(contract) };
}
