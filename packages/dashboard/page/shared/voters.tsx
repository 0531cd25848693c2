import type { TransactionView } from "@quorate/api";
import { clockTime } from "./format.ts";
import { Badge, ShortValue, Table } from "./parts.tsx";

/** Who has voted what on an id, and who is awaited or was absent. */
export function Voters({ tx }: { tx: TransactionView }) {
  const voters = new Set(tx.votes.map(({ nodeId }) => nodeId));
  const missing = (tx.awaited ?? tx.absent ?? []).filter((nodeId) => !voters.has(nodeId));
  const rows = [...tx.votes, ...missing.map((nodeId) => ({ nodeId, value: null, issuedAt: null }))];
  return (
    <Table
      kind="cards"
      rows={rows}
      empty={tx.archived ? "The votes have left the tally. The ledger has them." : "No vote is recorded."}
      attributesOf={({ nodeId }) => ({ key: nodeId, "data-voter": nodeId })}
      columns={{
        Trustee: ({ nodeId }) => nodeId,
        Vote: ({ value }) => {
          if (value === null) return <Badge tone="warn">{tx.awaited ? "awaited" : "absent"}</Badge>;
          return <span class={`number ${value === (tx.value ?? value) ? "" : "bad"}`}><ShortValue value={value} /></span>;
        },
        Time: ({ issuedAt }) => clockTime(issuedAt),
      }}
    />
  );
}
