import { DUPLICATE, type Places, RECORDED } from "../check/find.ts";
import { recordKey } from "../check/judge.ts";
import { rowsOf } from "../check/ledger.ts";
import { jsonRpc, quantity, readQuantity } from "../json-rpc.ts";

// The usual checker starts from etcd, which has forgotten a soak's ids. This one compares what
// was offered with the chain and with PostgreSQL, as lists of facts.

export interface Offered {
  readonly results: readonly { readonly txId: string; readonly value: string }[];
  readonly aborts: ReadonlySet<string>;
  /** `txId/nodeId` to value: every vote that was answered RECORDED. */
  readonly accepted: ReadonlyMap<string, string>;
}

/** @returns what is lost, there twice, or there without cause */
export async function checkOutcomes(places: Places, { results, aborts, accepted }: Offered) {
  const select = async (query: string) =>
    (await rowsOf(places, query)).map((row) => Object.values(row).join(" "));
  const withArchive = (columns: string, table: string) =>
    select(`SELECT ${columns} FROM ${table} UNION ALL SELECT ${columns} FROM ${table}_archive`);
  const votes = await withArchive("tx_id || '/' || node_id, value", "vote_history");
  return [
    ...differences("the chain", eventsOf("Recorded", results, places), await readEvents(places)),
    ...differences(
      "the submissions",
      results.map(({ txId, value }) => `${txId} ${value} FINALIZED`),
      await withArchive("tx_id, value, state", "submission"),
    ),
    ...differences(
      "the history of ids",
      [
        ...results.map(({ txId }) => `${txId} CONFIRMED`),
        ...[...aborts].map((txId) => `${txId} ABORTED_BYZANTINE`),
      ],
      await select("SELECT tx_id, status FROM transaction_history"),
    ),
    ...differences(
      "the history of votes",
      [...accepted].map((vote) => vote.join(" ")),
      // A killed node may have recorded a vote that it never answered.
      votes.filter((vote) => accepted.has(vote.split(" ")[0])),
    ),
    ...differences("the bans", [], await select("SELECT peer_id FROM banned_peers")),
    ...differences(
      "the violations",
      [],
      await select(
        "SELECT tx_id, node_id, violation_type FROM byzantine_violations WHERE violation_type <> 'SILENT_FAILURE'",
      ),
    ),
  ];
}

/** Each expected fact must be found exactly once, and nothing else. */
export function differences(
  where: string,
  expected: readonly string[],
  found: readonly string[],
): string[] {
  const missing = new Set(expected);
  const surplus = found.filter((fact) => !missing.delete(fact));
  return Object.entries({ missing: [...missing], "too many": surplus })
    .filter(([, facts]) => facts.length > 0)
    .map(
      ([what, facts]) =>
        `${where}: ${facts.length} ${what}, such as ${facts.slice(0, 3).join(", ")}`,
    );
}

const PAGE_BLOCKS = 100n;

/** The events that these results cause, as `readEvents` writes them. */
export function eventsOf(
  name: "Recorded" | "Duplicate",
  results: Offered["results"],
  { clusterId }: Pick<Places, "clusterId">,
): string[] {
  return results.map(({ txId, value }) => `${name} ${recordKey(clusterId, txId)} ${value}`);
}

export async function readEvents({ rpcUrl, contract }: Places): Promise<string[]> {
  const head = await readQuantity(rpcUrl, "eth_blockNumber", []);
  const events: string[] = [];
  for (let from = contract.blockNumber; from <= head; from += PAGE_BLOCKS) {
    const last = from + PAGE_BLOCKS - 1n;
    const range = { fromBlock: quantity(from), toBlock: quantity(last < head ? last : head) };
    const filter = { ...range, address: contract.address, topics: [[RECORDED, DUPLICATE]] };
    for (const { topics, data } of await jsonRpc(rpcUrl, "eth_getLogs", [filter])) {
      const name = topics[0] === RECORDED ? "Recorded" : "Duplicate";
      events.push(`${name} ${topics[1]} ${BigInt(data.slice(0, 66))}`);
    }
  }
  return events;
}
