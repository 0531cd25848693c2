// The rules that a trustee accepts by joining. Some can never change, so `join` shows all of them.

import { type Charter, type Rules, type ValueBits, valueBitsOf } from "@quorate/core";
import type { NodeSettings } from "@quorate/platform/settings";
import { formatDuration } from "@quorate/platform/settings/duration";
import { boundsText, sizeOf } from "../../client/render/charter.ts";
import type { Finality } from "../../shell/chains.ts";
import { fields } from "../../shell/table.ts";

export interface AcceptedRules extends Rules {
  readonly threshold: number;
  readonly totalNodes: number;
  readonly valueBits: ValueBits;
  readonly order: NodeSettings["order"];
  readonly finality: Finality;
  /** The cap on the fees of this node's deliveries. Null in etcd mode, where it sends none. */
  readonly feeCapGwei: number | null;
}

const ORDERS: Readonly<Record<NodeSettings["order"], string>> = {
  etcd: "etcd mode: the operator runs etcd and the submitter, and can stop the cluster",
  trustees: "BFT mode: the trustees order the votes, and pay for deliveries",
};

const POLICIES: Readonly<Record<Rules["policy"], string>> = {
  "strict-abort": "dissent aborts the id, and bans the minority",
  "quarantine-and-continue": "dissent bans the minority, and the id gets its result",
};

/** The first charter's rules, and the settings of the cluster that the node has taken over. */
export function acceptedRules(first: Charter, settings: NodeSettings): AcceptedRules {
  const { order, chain, sender } = settings;
  return {
    threshold: first.threshold,
    totalNodes: first.trustees.length,
    valueBits: valueBitsOf(first),
    order,
    ...first.rules,
    finality: chain.finality.kind === "confirmations" ? chain.finality.blocks : chain.finality.kind,
    feeCapGwei: order === "trustees" ? sender.feeCapGwei : null,
  };
}

export function describeRules(first: Charter, rules: AcceptedRules): string {
  const { finality, feeCapGwei } = rules;
  return fields([
    ["threshold", sizeOf(first)],
    ["tolerates", boundsText(first)],
    ["values", `${rules.valueBits} bits, which can't be changed later`],
    ["ordering", ORDERS[rules.order]],
    ["policy", `${rules.policy}: ${POLICIES[rules.policy]}`],
    ["deadline", `${formatDuration(rules.deadlineMs)}, after which an id that lacks votes aborts`],
    ["settle window", `${formatDuration(rules.settleMs)}, in which a result waits for dissent`],
    ["finality", typeof finality === "number" ? `${finality} confirmations` : finality],
    ["fee cap", feeCapGwei === null ? null : `${feeCapGwei} gwei`],
  ]);
}
