import { refuse } from "@quorate/api";
import { toBase64 } from "@quorate/core";
import type { LedgerFiles } from "@quorate/core/ports";
import { txIdsOf } from "../entry.ts";
import { Outcomes } from "../outcomes.ts";
import { headIn, type ReadEntry, readText, type Shard, shardsOf } from "../shard.ts";
import { formatProofFile } from "../tlog/proof-file.ts";
import { TILE_WIDTH } from "../tlog/tiles.ts";

/**
 * Maximum entries that one request scans. With `SCAN_BYTES`, it limits a request to about a second
 * of CPU.
 */
const SCAN_MAX = 100_000;
const SCAN_BYTES = 32_000_000;

/** A snapshot of the ledger at its current certified checkpoint. */
export async function certifiedIn(files: LedgerFiles) {
  const note = (await readText(files, "checkpoint")) ?? "";
  const head = headIn(note);
  if (head === null) throw refuse("LEDGER_LACKS", { what: "certified checkpoint" });
  const shards = await shardsOf(files, head);

  /**
   * Parses the API's "session" parameter: `YEAR` selects that year's entries, and `YEAR:ID` only
   * those about one transaction.
   */
  const sessionOf = (name: string): Session => {
    const shard = shards.find((one) => String(one.head.year) === name.slice(0, 4));
    if (shard === undefined) throw refuse("LEDGER_LACKS", { what: `shard ${name.slice(0, 4)}` });
    return new Session(shard, name.slice(5) || null);
  };

  /**
   * The inclusion proof of an id's newest decision before `to`, in the newest shard. The proof's
   * `extra` field holds the entry.
   */
  const proofFile = async (txId: string, to = Infinity): Promise<string> => {
    const [session, end] = [sessionOf(`${head.year}:${txId}`), Math.min(to, head.size)];
    let until = end;
    while (until > Math.max(0, end - SCAN_MAX) && session.hasRoom) {
      const from = until - 1 - ((until - 1) % TILE_WIDTH);
      const { found } = await session.scan(from, until, Infinity, "decisions");
      until = from;
      const { index, bytes } = found.at(-1) ?? {};
      if (index === undefined || bytes === undefined) continue;
      const proof = await session.shard.read(index, (reader) => reader.inclusionProof(index));
      return formatProofFile({ extra: bytes, index, proof, checkpoint: note });
    }
    const what = `decision of ${txId} among the certified entries from ${until} up to ${end}`;
    throw refuse("LEDGER_LACKS", { what });
  };
  return { note, shards, session: sessionOf, proofFile };
}

export class Session {
  readonly shard: Shard;
  readonly txId: string | null;
  #bytes = 0;

  constructor(shard: Shard, txId: string | null) {
    this.shard = shard;
    this.txId = txId;
  }

  get hasRoom(): boolean {
    return this.#bytes < SCAN_BYTES;
  }

  /**
   * Reads the selected entries from `from` (inclusive) to `to` (exclusive). The result's `next` is
   * where to continue, or null if all were read.
   */
  async scan(from: number, to: number, limit = Infinity, type: string | null = null) {
    const end = Math.min(to, this.shard.head.size);
    const words = [this.txId && `"${this.txId}"`, type && `"type":"${type}"`];
    const found: ReadEntry[] = [];
    let index = from;
    while (index < Math.min(end, from + SCAN_MAX) && found.length < limit && this.hasRoom)
      for (const bytes of (await this.shard.bundleFrom(index)).slice(0, end - index)) {
        if (found.length === limit) break;
        const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
        const mayFit = words.every((word) => word === null || text.includes(word));
        const read = mayFit ? this.shard.parse(bytes, index) : null;
        if (read !== null && this.#has(read)) found.push(read);
        this.#bytes += bytes.length;
        index++;
      }
    return { found, next: index < end ? index : null };
  }

  #has({ entry }: ReadEntry): boolean {
    return this.txId === null || txIdsOf(entry.claim).some((txId) => txId === this.txId);
  }

  /** The outcomes and bans that result from the entries `from` to `sequence`, both inclusive. */
  async stateAt(sequence: number, from: number) {
    const { year, size } = this.shard.head;
    if (sequence >= size) throw refuse("LEDGER_LACKS", { what: `certified entry ${sequence}` });
    const { found, next } = await this.scan(from, sequence + 1);
    if (next !== null)
      throw refuse("QUERY_INVALID", {
        why: `one request reads only the entries from ${from} up to ${next}: use a higher value of "from"`,
      });
    const outcomes = new Outcomes();
    const banned: string[] = [];
    for (const { entry, index } of found) {
      const { claim } = entry;
      if (claim.type === "ban") banned.push(claim.peerId);
      outcomes.apply(claim, { year, entry: index });
    }
    const own = [...outcomes.all].filter(([txId]) => txId === (this.txId ?? txId));
    const transactions = own.map(([txId, { status, value, reason, entry }]) => ({
      txId,
      status,
      value: value?.toString() ?? null,
      reason,
      entry,
    }));
    const root = toBase64(await this.shard.rootAt(sequence + 1));
    return { sequence, root, transactions, banned: [...new Set(banned)] };
  }
}
