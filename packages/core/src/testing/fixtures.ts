import * as fc from "fast-check";
import {
  type Charter,
  type CharterTerms,
  makeCharter,
  peerIdOf,
  type Trustee,
} from "../charter/charter.ts";
import { DEFAULT_RULES } from "../charter/rules.ts";
import { parseBytes32, parseClusterId, parseEpoch, parseEvmAddress, parseNodeId } from "../ids.ts";
import { unwrap } from "../result.ts";

/** Tries a law on so many generated cases. */
export function forAll<T extends [unknown, ...unknown[]]>(
  numRuns: number,
  ...law: [
    ...{ [K in keyof T]: fc.Arbitrary<T[K]> },
    NoInfer<(...values: [...T, fc.PredicateExecutionContext]) => void>,
  ]
): Promise<void> {
  return fc.assert(fc.property<T>(...law), { numRuns });
}

export const addressOf = (number: number) =>
  unwrap(parseEvmAddress(`0x${number.toString(16).padStart(40, "0")}`));

/** A trustee whose key nobody holds. */
export function trustee(number: number, keyByte = number, name = `t-${number}`): Trustee {
  const publicKey = new Uint8Array(32).fill(keyByte);
  const nodeId = unwrap(parseNodeId(name));
  return { nodeId, peerId: peerIdOf(publicKey), publicKey, evmAddress: addressOf(number) };
}

export const TERMS: Omit<CharterTerms, "threshold" | "trustees"> = {
  clusterId: unwrap(parseClusterId("test")),
  chainId: 1,
  epoch: unwrap(parseEpoch(1)),
  previous: unwrap(parseBytes32(`0x${"11".repeat(32)}`)),
  rules: DEFAULT_RULES,
  validUntilSeconds: 0,
};

/** Of the trustees 1 to `count`: the first charter, or the one after `before`. */
export function charterOf(count: number, threshold: number, before?: Charter): Charter {
  const trustees = Array.from({ length: count }, (_, i) => trustee(i + 1));
  const epoch = unwrap(parseEpoch((before?.epoch ?? 0) + 1));
  const previous = before?.fingerprint ?? TERMS.previous;
  return unwrap(makeCharter({ ...TERMS, threshold, trustees, epoch, previous }));
}
