import type { BanView } from "@quorate/api";
import { linkToDetail } from "../shared/address.ts";
import { Abbreviated } from "../shared/copyable.tsx";
import { clockTime, words } from "../shared/format.ts";
import { Progress } from "../shared/lists.tsx";
import { Badge, Section, Table } from "../shared/parts.tsx";
import { isBlind, type State } from "../shared/state.ts";
import { type Polled, usePolled } from "../shared/use-polled.ts";

export type PolledBans = Polled<{ readonly bans: readonly BanView[] }>;

export const useBans = (): PolledBans => usePolled("/v1/bans");

export function Bans({ polled, state }: { polled: PolledBans; state: State }) {
  const bans = polled.answer?.bans.toSorted((a, b) => (a.bannedAt < b.bannedAt ? 1 : -1));
  return (
    <Section id="bans" title="Bans" aside={bans?.length || ""}>
      <Progress polled={polled} what="the bans" />
      {bans && (
        <Table
          kind="cards"
          rows={bans}
          empty={isBlind(state.status) ? "Unknown while etcd is unreachable." : "No trustee is banned."}
          attributesOf={({ peerId, nodeId }) => ({ key: peerId, "data-ban": nodeId ?? peerId })}
          columns={{
            Who: ({ peerId, nodeId }) => (nodeId === null ? <Abbreviated text={peerId} /> : <span title={peerId}>{nodeId}</span>),
            Why: ({ reason }) => words(reason),
            Grade: ({ grade }) => <Badge tone={grade === "PROOF" ? "bad" : "warn"}>{words(grade)}</Badge>,
            When: ({ bannedAt }) => clockTime(bannedAt),
            Evidence: ({ evidenceId: id }) => (id ? <a class="button" href={linkToDetail("evidence", id)}>Show</a> : "–"),
          }}
        />
      )}
    </Section>
  );
}
