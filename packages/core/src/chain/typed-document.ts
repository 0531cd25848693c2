import type { Charter } from "../charter/charter.ts";
import type { Bytes32 } from "../ids.ts";
import { type SigningDomain, structHash, typeHash, wordOfNumber } from "../typed-data.ts";
import {
  anchorIdOf,
  type Batch,
  batchIdOf,
  recordKeyOf,
  txIdsOf,
  valuesTypeOf,
} from "./certificate.ts";

// A local key signs a document's hash directly. A remote signer needs the EIP-712 fields, and
// hashes them itself.

type Field = readonly [type: string, name: string, value: string | readonly string[]];

/** An EIP-712 struct that trustees sign. */
export interface TypedDocument {
  /** The struct's hash. */
  readonly id: Bytes32;
  readonly type: string;
  /**
   * Returns the struct's EIP-712 fields. Numbers are decimal strings, since JSON would round them.
   */
  readonly fields: () => readonly Field[];
}

export function batchDocument(batch: Batch, { clusterId }: Charter): TypedDocument {
  return {
    id: batchIdOf(batch, clusterId),
    type: batch.kind === "results" ? "Results" : "Aborts",
    fields: () => {
      const fields: Field[] = [
        ["bytes32", "charter", batch.charter],
        ["bytes32[]", "keys", txIdsOf(batch).map((txId) => recordKeyOf(clusterId, txId))],
      ];
      if (batch.kind === "results")
        fields.push([valuesTypeOf(batch), "values", batch.items.map(({ value }) => `${value}`)]);
      return fields;
    },
  };
}

export function anchorDocument(charter: Bytes32, size: number, root: Bytes32): TypedDocument {
  return {
    id: anchorIdOf(charter, size, root),
    type: "Anchor",
    fields: () => [
      ["bytes32", "charter", charter],
      ["uint64", "size", `${size}`],
      ["bytes32", "root", root],
    ],
  };
}

export function charterDocument(charter: Charter): TypedDocument {
  return {
    id: charter.fingerprint,
    type: "Charter",
    fields: () => [
      ["uint64", "epoch", `${charter.epoch}`],
      ["bytes32", "previous", charter.previous],
      ["uint64", "threshold", `${charter.threshold}`],
      ["address[]", "signers", charter.signers],
      ["bytes32", "document", charter.document],
      ["uint64", "validUntil", `${charter.validUntilSeconds}`],
    ],
  };
}

/** Signed to test a remote signer. No contract accepts this type. */
export const PROBE_DOCUMENT: TypedDocument = {
  id: structHash(typeHash("Probe(uint64 version)"), wordOfNumber(1)),
  type: "Probe",
  fields: () => [["uint64", "version", "1"]],
};

/** The second parameter of `eth_signTypedData`. */
export function typedDataJson(document: TypedDocument, domain: SigningDomain): string {
  const fields = document.fields();
  return JSON.stringify({
    types: {
      EIP712Domain: [
        { name: "name", type: "string" },
        { name: "version", type: "string" },
        { name: "chainId", type: "uint256" },
        { name: "verifyingContract", type: "address" },
      ],
      [document.type]: fields.map(([type, name]) => ({ name, type })),
    },
    primaryType: document.type,
    domain: {
      name: "Quorate",
      version: "1",
      chainId: domain.chainId,
      verifyingContract: domain.contract,
    },
    message: Object.fromEntries(fields.map(([, name, value]) => [name, value])),
  });
}
