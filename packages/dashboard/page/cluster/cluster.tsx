import type { NodeStatus } from "@quorate/api";
import { Copyable } from "../shared/copyable.tsx";
import { duration } from "../shared/format.ts";
import { balanceInWords, checkInWords } from "../shared/meaning.ts";
import { Facts, Section } from "../shared/parts.tsx";

/** Whether the cluster is in BFT mode, which is the only mode with a check named `log`. */
const isOrderedByTrustees = ({ checks }: NodeStatus): boolean => checks.some(({ name }) => name === "log");

const SENDER_CHECKS = [["Delivery", "delivery"], ["Endpoints", "chain endpoint"], ["Funds", "account"]] as const;

function logFacts(log: NonNullable<NodeStatus["log"]>) {
  return [
    ["Next block", `${log.height + 1}, led by ${log.leader} in round ${log.round}`],
    ["Connected", `${log.connected} trustees, and a block needs ${log.needed}`],
  ] as const;
}

function payerFacts({ address, balanceWei }: NonNullable<NodeStatus["payer"]>) {
  return [
    ["Paying account", <Copyable text={address} />],
    ["Balance", balanceInWords(balanceWei)],
  ] as const;
}

/** Shows the cluster's chain and voting rules, as this node reports them. */
export function Cluster({ status }: { status: NodeStatus }) {
  const stateOf = (wanted: string) => {
    const check = status.checks.find(({ name }) => name === wanted);
    return check && <span class={check.ok ? "" : "bad"}>{checkInWords(check)}</span>;
  };
  return (
    <Section id="cluster" title="Cluster">
      <Facts
        facts={[
          ["Contract", <Copyable text={status.contractAddress} />],
          ["Epoch", `${status.epoch}`],
          ["Values", `${status.valueBits} bits`],
          ["Deadline", duration(status.rules.deadlineMs)],
          ["Ordered by", isOrderedByTrustees(status) ? <>the trustees: {stateOf("log")}</> : "etcd"],
          ...(status.log ? logFacts(status.log) : []),
          ...(status.log ? SENDER_CHECKS.map(([label, name]) => [label, stateOf(name) ?? "–"] as const) : []),
          ...(status.payer ? payerFacts(status.payer) : []),
          ["Ledger", stateOf("ledger") ?? "off at this node"],
        ]}
      />
    </Section>
  );
}
