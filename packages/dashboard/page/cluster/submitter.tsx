import { Copyable } from "../shared/copyable.tsx";
import { clockTime, words } from "../shared/format.ts";
import { balanceInWords } from "../shared/meaning.ts";
import { Badge, Checks, Facts, Section } from "../shared/parts.tsx";
import type { SubmitterView } from "../shared/state.ts";

const ORDER = ["QUEUED", "CERTIFIED", "ASSIGNED", "INCLUDED", "FINALIZED", "ABORTED", "QUARANTINED"] as const;

export function Submitter({ view }: { view: Pick<SubmitterView, "status" | "sender" | "problem"> }) {
  const { status, sender, problem } = view;
  if (status === null)
    return (
      <Section id="submitter" title="Submitter and chain">
        <p class="bad" role="alert">
          {problem ?? "The submitter does not answer."}
        </p>
      </Section>
    );
  const chain = sender?.chain;
  return (
    <Section
      id="submitter"
      title="Submitter and chain"
      aside={<Badge tone={status.leading ? "good" : "warn"}>{status.leading ? "leading" : "standby"}</Badge>}
    >
      {sender !== null && sender.frozen !== null && (
        <p class="bad" role="alert">
          Frozen since {clockTime(sender.frozen.since)}: {sender.frozen.reason}
        </p>
      )}
      {chain !== undefined && chain.problem !== null && (
        <p class="bad" role="alert">
          The chain: {chain.problem}
        </p>
      )}
      <ol class="states">
        {ORDER.map((state) => (
          <li key={state} class={state === "QUARANTINED" && (status.counts?.[state] ?? 0) > 0 ? "bad" : ""}>
            <strong>{status.counts?.[state] ?? "–"}</strong> {words(state)}
          </li>
        ))}
      </ol>
      <Facts
        facts={[
          ["Account", <Copyable text={status.address} />],
          ["Balance", balanceInWords(status.balanceWei)],
          ["Contract", <Copyable text={status.contractAddress} />],
          ["Chain", `${status.chainId}`],
          ["Next nonce", sender?.nextNonce ?? "–"],
          ["Chain's nonce", `${chain?.latestNonce ?? "–"} (pending ${chain?.pendingNonce ?? "–"})`],
          ["Live nonces", `${sender?.liveNonces.length ?? "–"}`],
          ["Gaps", sender === null ? "–" : sender.gaps.join(", ") || "none"],
          ["Final block", chain?.finalizedBlock ?? "–"],
          ["History at", `revision ${status.projectorRevision ?? "–"}`],
        ]}
      />
      <Checks checks={status.checks} />
    </Section>
  );
}
