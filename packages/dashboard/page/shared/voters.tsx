import type { TransactionView } from "@quorate/api";
import { clockTime } from "./format.ts";
import { leadingValueOf } from "./meaning.ts";
import { Badge, Table } from "./parts.tsx";
import { WholeValue } from "./values.tsx";

/** Who has voted what on an id, and who is awaited or was absent. */
export function Voters({ tx }: { tx: TransactionView }) {
  const voters = new Set(tx.votes.map(({ nodeId }) => nodeId));
  const missing = (tx.awaited ?? tx.absent ?? []).filter((nodeId) => !voters.has(nodeId));
  const rows = [...tx.votes, ...missing.map((nodeId) => ({ nodeId, value: null, issuedAt: null }))];
  const leading = leadingValueOf(tx);
  const otherThan = (value: string): string | undefined => tx.votes.find((vote) => vote.value !== value)?.value;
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
          const isDissent = leading !== null && value !== leading;
          return <><WholeValue value={value} unlike={leading ?? otherThan(value)} /> {isDissent && <Badge tone="bad">differs</Badge>}</>;
        },
        Time: ({ issuedAt }) => clockTime(issuedAt),
      }}
    />
  );
}
