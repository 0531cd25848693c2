import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "pg";
import { toEventSelector } from "viem";
import { jsonRpc, quantity, readQuantity } from "../json-rpc.ts";
import { readPrefixes } from "./etcd-gateway.ts";
import { withOwnProofs } from "./frame-parts.ts";
import { forksIn, readKeys } from "./log-files.ts";

// Shares no code with the product: etcd by its JSON gateway, PostgreSQL by SQL of its own, the chain by JSON-RPC.

/** Where it is to be looked. */
export interface Places {
  readonly clusterId: string;
  /** Each node's folder, where the trustees order the votes. The next two throw then. */
  readonly logs: readonly string[] | null;
  readonly etcd: readonly string[];
  readonly postgresUrl: string;
  readonly schema: string;
  readonly rpcUrl: string;
  readonly contract: { readonly address: string; readonly blockNumber: bigint };
  readonly senderAddress: string;
  /** The last keys of the ids that a scenario has retired. They are judged as if etcd still held them. */
  readonly retiredKeys?: Map<string, string> | undefined;
}

/** One of the contract's events. */
export interface LogFound {
  readonly topic: string;
  readonly key: string;
  readonly value: bigint;
  /** The transaction's hash. */
  readonly tx: string;
}

/** Everything as it was found. */
export type Found = Readonly<Awaited<ReturnType<typeof find>>>;

export const RECORDED = toEventSelector("Recorded(bytes32,uint64)");
export const DUPLICATE = toEventSelector("Duplicate(bytes32,uint64,uint64)");
const WIDE_TOPICS = new Map<string | undefined, string>([
  [toEventSelector("Recorded(bytes32,uint256)"), RECORDED],
  [toEventSelector("Duplicate(bytes32,uint256,uint256)"), DUPLICATE],
]);

/** An event's selector. The 256-bit recorder's events count as `RECORDED` and `DUPLICATE`. */
export const topicOf = (selector: string | undefined): string | undefined =>
  WIDE_TOPICS.get(selector) ?? selector;

/** The tally's keys below each path, by what follows the path. All are of one revision. */
export async function readTally<Name extends string>(
  places: Places,
  paths: Readonly<Record<Name, string>>,
) {
  const each = <T>(read: (path: string, name: Name) => T) =>
    Object.fromEntries(
      Object.entries<string>(paths).map(([name, path]) => [name, read(path, name as Name)]),
    ) as Record<Name, T>;
  if (places.logs !== null) {
    const keys = [...(await readKeys(places.logs))];
    return each((path) => below(path, keys));
  }
  const prefixes = each((path) => `/quorate/${places.clusterId}/${path}`);
  const stored = await readPrefixes(places.etcd, prefixes);
  const retired = [...(places.retiredKeys ?? [])];
  if (retired.length === 0) return stored;
  return each((path, name) => new Map([...below(path, retired), ...stored[name]]));
}

const below = (path: string, keys: readonly [string, string][]): ReadonlyMap<string, string> =>
  new Map(
    keys.flatMap(([key, value]) => (key.startsWith(path) ? [[key.slice(path.length), value]] : [])),
  );

export async function find(places: Places) {
  // As of one revision: what is still being written would contradict itself.
  const { proofs, ...tally } = await readTally(places, {
    proofs: "proofs/",
    statuses: "transaction_status/",
    decisions: "decisions/",
    // `txId/nodeId` to the document.
    votes: "votes/",
    // `txId/value` to the number.
    counts: "vote_counts/",
    records: "transactions/",
    bans: "banned/",
    // `txId/peerId/type` to the document.
    violations: "violations/",
  });
  return {
    ...tally,
    votes: withOwnProofs(tally.votes, proofs),
    logs: await readLogs(places),
    // Null with etcd. Else there is no database and no submitter's account.
    forks: places.logs && forksIn(places.logs),
    ...(await readDatabase(places)),
    ...(await readMined(places)),
    usedNonces: await readUsed(places),
  };
}

/**
 * Whether nothing is under way any more: history is copied behind etcd, a nonce may end after the last result it carried, and
 * one that nobody uses is filled still later.
 */
export async function isQuiet(places: Places): Promise<boolean> {
  if (places.logs !== null) return true;
  const { votes } = await readTally(places, { votes: "votes/" });
  // First: what is stored before it is sent has its row when the nonce it uses is counted.
  const used = await readUsed(places);
  const { slots, history, nextNonce } = await readDatabase(places);
  return (
    history === votes.size &&
    used >= nextNonce &&
    slots.every(({ state }) => state.startsWith("FINALIZED"))
  );
}

/** How many nonces the chain has seen used. */
const readUsed = ({ rpcUrl, senderAddress }: Places): Promise<bigint> =>
  readQuantity(rpcUrl, "eth_getTransactionCount", [senderAddress, "latest"]);

/** The contract's events so far, without those of blocks that a reorg took away. */
export async function readLogs(
  { rpcUrl, contract: { address, blockNumber } }: Pick<Places, "rpcUrl" | "contract">,
  lastBlock?: bigint,
): Promise<readonly LogFound[]> {
  const toBlock = lastBlock === undefined ? "latest" : quantity(lastBlock);
  const filter = { address, fromBlock: quantity(blockNumber), toBlock };
  const logs = await jsonRpc(rpcUrl, "eth_getLogs", [filter]);
  if (!Array.isArray(logs)) throw new Error("the chain tells no events");
  return logs.flatMap((log: RpcLog): LogFound[] => {
    const [selector, key] = log.topics;
    const topic = topicOf(selector);
    const known = topic === RECORDED || topic === DUPLICATE;
    if (!known || key === undefined) return [];
    return [{ topic, key, value: BigInt(log.data.slice(0, 66)), tx: log.transactionHash }];
  });
}

type RpcLog = { topics: readonly string[]; data: string; transactionHash: string };
type RpcTransaction = Record<"from" | "nonce" | "hash", string>;

const READ_TRIES = 4;
const READ_PAUSE_MS = 250;

async function readMined({ rpcUrl, contract, senderAddress }: Places) {
  const newest = await readQuantity(rpcUrl, "eth_blockNumber", []);
  const block = async <T>(number: bigint, full: boolean): Promise<readonly T[]> => {
    const found = await jsonRpc(rpcUrl, "eth_getBlockByNumber", [quantity(number), full]);
    // When Anvil mines in the middle of a reorg, the numbers that this took back stay empty below the next block.
    if (found === null && number < newest) return [];
    const transactions: unknown = Reflect.get(Object(found), "transactions");
    if (Array.isArray(transactions)) return transactions;
    throw new Error(`block ${number} has no transactions`);
  };
  /** The sender's transactions in canonical blocks, by nonce. */
  const mined = new Map<string, string>();
  /** Transactions in canonical blocks of which the endpoint knows only the hash. */
  const hidden = new Set<string>();
  for (let number = contract.blockNumber; number <= newest; number++)
    try {
      for (const one of await patiently(() => block<RpcTransaction>(number, true)))
        if (one.from.toLowerCase() === senderAddress.toLowerCase())
          mined.set(BigInt(one.nonce).toString(), one.hash);
    } catch {
      // After reorgs Anvil may know a block and have forgotten a transaction in it, and its receipt with it.
      for (const hash of await block<string>(number, false)) hidden.add(hash);
    }
  return { mined, hidden };
}

/** A block may be counted a moment before it can be shown. */
async function patiently<T>(read: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++)
    try {
      return await read();
    } catch (error) {
      if (tries === READ_TRIES) throw error;
      await sleep(READ_PAUSE_MS);
    }
}

async function readDatabase(places: Places) {
  if (places.logs !== null) return { submissions: [], slots: [], history: 0, nextNonce: 0n };
  const { postgresUrl, schema } = places;
  const client = new Client({ connectionString: postgresUrl });
  const rowsOf = async <Row extends object>(sql: string): Promise<readonly Row[]> => {
    try {
      return (await client.query<Row>(sql)).rows;
    } catch (error) {
      // No submitter has come so far as to make the tables: nothing is there.
      if (Object(error).code === "42P01") return [];
      throw error;
    }
  };
  await client.connect();
  try {
    // `tx` is the transaction that is said to have recorded it.
    const submissions = await rowsOf<{
      tx_id: string;
      value: string;
      state: string;
      tx: string | null;
    }>(
      `SELECT tx_id, value::text AS value, state, '0x' || encode(finalized_tx, 'hex') AS tx
        FROM "${schema}".submission`,
    );
    const slots = await rowsOf<{ nonce: string; state: string; hashes: readonly string[] }>(
      `SELECT s.nonce::text AS nonce, s.state,
          array_remove(array_agg('0x' || encode(a.hash, 'hex')), NULL) AS hashes
        FROM "${schema}".slot s LEFT JOIN "${schema}".attempt a USING (chain_id, sender, nonce)
        GROUP BY s.nonce, s.state`,
    );
    const number = async (sql: string) => (await rowsOf<{ n: string }>(sql))[0]?.n ?? "0";
    const votes = `SELECT count(DISTINCT (tx_id, node_id))::text AS n FROM "${schema}".vote_history`;
    const history = Number(await number(votes));
    const nextNonce = BigInt(await number(`SELECT next_nonce::text AS n FROM "${schema}".sender`));
    return { submissions, slots, history, nextNonce };
  } finally {
    await client.end();
  }
}
