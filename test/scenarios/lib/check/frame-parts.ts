import { fromBase64, pathsOf, writeVote } from "../../../kit/signed-bytes.ts";

export const base64Of = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");

/** @returns a function that gives the part's n-th vote */
export function readPart(part) {
  const { charter, nodeId, size, signature } = part;
  const leafAt = (n: number): Uint8Array => {
    const [epoch, value, issuedAtMs] = [part.epoch, part.values[n], part.issuedAtMs[n]].map(BigInt);
    const vote = { charter, epoch, txId: part.txIds[n], value, nodeId, issuedAtMs };
    return writeVote(vote, undefined, value < 2n ** 64n ? 8 : 32);
  };
  let paths: ReadonlyMap<number, Uint8Array[]> | undefined;
  const proofAt = (n: number) => {
    paths ??= pathsOf(
      new Map(part.indexes.map((index, i) => [index, leafAt(i)])),
      size,
      fromBase64(part.path),
    );
    const index = part.indexes[n];
    const path = base64Of(Buffer.concat(paths.get(index)!));
    return { leaf: base64Of(leafAt(n)), index, size, path, signature };
  };
  return (n: number) => ({ nodeId, value: BigInt(part.values[n]), proof: () => proofAt(n) });
}

/** etcd's votes, each with a proof of its own. One whose shared proof is missing stays as it is. */
export function withOwnProofs(
  votes: ReadonlyMap<string, string>,
  proofs: ReadonlyMap<string, string>,
) {
  const shared = new Map();
  for (const [name, lines] of proofs)
    for (const part of lines.split("\n").map((line) => JSON.parse(line))) {
      const voteAt = readPart(part);
      for (const [n, txId] of part.txIds.entries())
        shared.set(`${name} ${txId}/${part.nodeId}`, voteAt(n));
    }
  return new Map(
    Array.from(votes, ([place, text]) => {
      const found = shared.get(`${/"proofs":"(\w+)"/.exec(text)?.[1]} ${place}`);
      return [place, found ? JSON.stringify({ ...found.proof(), ...JSON.parse(text) }) : text];
    }),
  );
}
