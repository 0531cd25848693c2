import { formatPart, framePartsOf, voteToJson } from "@quorate/core";
import { testCluster, votes } from "@quorate/testkit";
import { expect, test } from "vitest";
import { createAuditLog } from "../audit-log.ts";
import { usePostgres } from "../testing/database.ts";

const cluster = testCluster({ trustees: 3, threshold: 2, valueBits: 256 });
const { schema, pool } = await (await usePostgres()).world();
const audit = createAuditLog(pool);
const VALUES = [0n, 7n, 2n ** 64n - 1n, 2n ** 64n, 2n ** 256n - 1n];

/** Stores some votes of a new frame as one part, as the projector does. */
async function storePart(size, indexes) {
  const position = await audit.position();
  const revision = (position ?? 0n) + 1n;
  // The ids' lengths take the leaves across the hash's blocks of 64 bytes.
  const items = Array.from({ length: size }, (_, i) => ({
    txId: `${revision}-${i}-`.padEnd((i * 13) % 129, "x"),
    value: VALUES[i % VALUES.length],
  }));
  const signed = votes(cluster, 0, items).filter((_, i) => indexes.includes(i));
  const [part] = framePartsOf(signed, cluster.verify);
  const row = {
    kind: "part",
    revision,
    peerId: signed[0].peerId,
    part,
    partJson: formatPart(part),
  };
  await audit.append(position, { revision, rows: [row] });
  return signed;
}

test.for([
  [1, [0]],
  [5, [0, 1, 2, 3, 4]],
  [11, [2, 3, 7, 10]],
  [256, [0, 9, 127, 128, 203, 255]],
])("vote_proof rebuilds each vote of a frame of %i from the part %j", async ([size, indexes]) => {
  for (const one of await storePart(size, indexes)) {
    // A reader need not have the schema on its search path.
    const results = await pool.query(`SET LOCAL search_path TO public;
      SELECT ${schema}.vote_proof('${one.vote.txId}', '${one.vote.nodeId}') AS vote`);
    expect(results.at(-1).rows).toEqual([{ vote: voteToJson(one, one.peerId) }]);
  }
});

test("vote_hash gives BLAKE3's published hash of no bytes, and refuses more than a chunk", async () => {
  const { rows } = await pool.query("SELECT encode(vote_hash(''), 'hex') AS hash");
  expect(rows[0].hash).toBe("af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262");
  await expect(pool.query("SELECT vote_hash(repeat('x', 1025)::bytea)")).rejects.toThrow("1024");
});
