import type { Pool } from "pg";
import { keccak256, parseTransaction, recoverTransactionAddress } from "viem";
import type { Hex } from "../json-rpc.ts";

/**
 * Looks at every raw transaction on its way to an endpoint: its very bytes must be committed in PostgreSQL at that
 * moment, under the nonce they carry. It asks past the product, with SQL of its own.
 */
export function sendWitness(pool: Pool) {
  /** What was seen on the wire that must not be, as kind and hash. */
  const violations = new Set<string>();
  /** By the sender's address, the schema that must know its bytes. */
  const schemas = new Map<string, string>();
  const good = new Set<Hex>();

  async function see(raw: Hex): Promise<void> {
    const hash = keccak256(raw);
    if (good.has(hash)) return;
    const { nonce } = parseTransaction(raw);
    const sender = await recoverTransactionAddress({
      serializedTransaction: raw as `0x02${string}`,
    });
    const schema = schemas.get(sender.toLowerCase());
    if (schema === undefined) return;
    const { rows } = await pool.query<{ nonce: string; raw: Buffer }>(
      `SELECT nonce::text AS nonce, raw FROM "${schema}".attempt WHERE hash = $1`,
      [Buffer.from(hash.slice(2), "hex")],
    );
    const [row] = rows;
    if (row === undefined) violations.add(`not-stored ${hash}`);
    else if (row.nonce !== String(nonce ?? 0)) violations.add(`other-nonce ${hash}`);
    else good.add(hash);
  }

  const watch = (sender: string, schema: string) => schemas.set(sender.toLowerCase(), schema);
  return { violations, watch, see };
}
