import type { OpenProposal } from "@quorate/api/internal";
import { Copyable } from "../shared/copyable.tsx";
import { clockTime } from "../shared/format.ts";
import { Failure } from "../shared/lists.tsx";
import { type Fact, Facts, Section } from "../shared/parts.tsx";
import { usePolled } from "../shared/use-polled.ts";

/** The open proposals of a new charter, if there are any. */
export function Proposals({ nodeId }: { nodeId: string }) {
  const { answer, failure } = usePolled<{ proposals: readonly OpenProposal[] }>("/v1/proposals");
  if (!answer?.proposals.length) return null;
  return (
    <Section id="proposals" title="Open proposals" aside={answer.proposals.length > 1 && "Only one can come into force"}>
      <Failure failure={failure} what="the proposals" />
      {answer.proposals.map((proposal) => <Proposal key={proposal.fingerprint} proposal={proposal} nodeId={nodeId} />)}
    </Section>
  );
}

function Proposal({ proposal, nodeId }: { proposal: OpenProposal; nodeId: string }) {
  const { fingerprint, epoch, changes, unbans, approved, missing, needed, validUntil } = proposal;
  const isComplete = approved.length >= needed;
  const effects = [...changes, ...unbans.map((name) => `ends the ban of ${name}`)];
  const facts: Fact[] = [
    ["Change", <b>{effects.join(", ") || "none: it renews the charter"}</b>],
    ["Approved", `${approved.length} of ${needed} needed: ${approved.join(", ")}`],
    ...(isComplete ? [] : [["Missing", missing.join(", ")] as const]),
    ["Expires", clockTime(validUntil)],
  ];
  const advice = isComplete
    ? "It has its approvals, and is not in force yet. If that lasts, send it:"
    : "Check the change with its proposer. This shows it in full, and approves it:";
  return (
    <div class="proposal" data-proposal={fingerprint}>
      <h3>Charter {epoch}</h3>
      <Facts facts={facts} />
      {unbans.length > 0 && <p>A trustee must fix its backend before its ban ends, or it is banned again.</p>}
      {isComplete || missing.includes(nodeId) ? (
        <>
          <p>{advice}</p>
          <p data-command><Copyable text={`quorate approve ${fingerprint}`} /></p>
        </>
      ) : (
        <p>This trustee needs no command.</p>
      )}
    </div>
  );
}
