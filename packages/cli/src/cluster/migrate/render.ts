import type { Charter } from "@quorate/core";
import type { ClusterReport, JoinReport, LookUp } from "@quorate/legacy";
import { describeOldId, type ListHeader, type OldId } from "@quorate/legacy/old-ids";
import { sizeOf } from "../../client/render/charter.ts";
import { fields } from "../../shell/table.ts";

type Field = readonly [string, string];

const UNFINISHED_SHOWN = 20;

const each = (label: string, texts: readonly string[]): readonly Field[] =>
  texts.map((text) => [label, text]);

const counts = (byName: Readonly<Record<string, number>>): string =>
  Object.entries(byName)
    .map(([name, count]) => `${count} ${name}`)
    .join(", ");

function termFields(
  charter: Charter,
  bans: ListHeader["bans"],
  dropped: readonly string[],
): readonly Field[] {
  return [
    [
      "cluster",
      `${charter.clusterId}, ${sizeOf(charter)}: ${[...charter.byNodeId.keys()].join(", ")}`,
    ],
    ...each(
      "banned",
      bans.map(({ nodeId, reason, txId }) => `${nodeId}, for ${reason} on ${txId}`),
    ),
    ...each("dropped settings", dropped.length === 0 ? [] : [dropped.join(", ")]),
  ];
}

export function renderCluster(report: ClusterReport, directory: string): string {
  const { charter, outcome, unfinished } = report;
  const rows = Object.values(report.rows).reduce((sum, count) => sum + count, 0);
  const shown = unfinished
    .slice(0, UNFINISHED_SHOWN)
    .map(({ txId, key, state }) => `${txId ?? key} (${state})`);
  if (unfinished.length > shown.length)
    shown.push(`${unfinished.length - shown.length} more: see report.json, or use --json`);
  const results = {
    written: `${directory} is written`,
    unchanged: `${directory} holds this migration already`,
    "dry-run": "dry run: nothing is written",
  };
  return fields([
    ...each("charter", outcome === "dry-run" ? [] : [charter.fingerprint]),
    ...termFields(charter, report.bans, report.droppedSettings),
    ["history", `${rows} rows`],
    ["old contract", report.oldContract],
    ["old ids", counts(report.ids)],
    ["list's SHA-256", report.oldIdsSha256],
    ...each("unfinished", shown),
    ...each("change", report.changes),
    ["result", results[outcome]],
  ]);
}

export function renderJoin(report: JoinReport, directory: string): string {
  const { charter, list } = report;
  const results = {
    written: `${directory} is ready, with ${report.votes} imported votes`,
    restored: `${directory} has joined already, and its list of old ids is restored`,
    unchanged: `${directory} has joined already, so nothing is copied`,
    "dry-run": "no fault. Dry run: nothing is written",
    refused: "REFUSED: check your own sources, then ask the operator to migrate again",
    unaccepted: "not joined: if you agree to each change, run this again with --accept-changes",
  };
  return fields([
    ["charter", charter.fingerprint],
    ...termFields(charter, list.bans, report.droppedSettings),
    ["chain.finality", String(report.finality)],
    ...each("sender.feeCapGwei", report.feeCapGwei === null ? [] : [String(report.feeCapGwei)]),
    ["old contract", `${list.contractAddress} on chain ${list.chainId}`],
    ["old ids", String(list.ids)],
    ...each("change", report.changes),
    ...each("FAULT", report.faults),
    ["result", results[report.outcome]],
  ]);
}

export function renderLookUp(id: OldId, list: ListHeader, history: LookUp["history"]): string {
  const stored = Object.entries(history ?? {}).map(([table, rows]) => `${rows.length} in ${table}`);
  return fields([
    ["state", id.state],
    ["outcome", describeOldId(id, list)],
    ["key", id.key],
    ...each("transaction", id.txHash === null ? [] : [id.txHash]),
    ...each("rows", stored.length === 0 ? [] : [`${stored.join(", ")}: --json shows them`]),
  ]);
}
