import { join } from "node:path";
import { parseClusterId, type ValueBits } from "@quorate/core";
import {
  joinCluster,
  lookUpOldId,
  migrateCluster,
  prepareTrustee,
  readOldNode,
  readOldSubmitter,
} from "@quorate/legacy";
import { charterSummary } from "../../client/render/charter.ts";
import {
  argument,
  command,
  flag,
  flagOr,
  group,
  repeated,
  required,
  toggle,
} from "../../shell/command.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { CliError, exitCodeIf, usageError } from "../../shell/failure.ts";
import { httpUrls, ORDER, parsedBy, TX, wholeNumber } from "../../shell/options.ts";
import { OWN_ENDPOINT } from "../../shell/own-endpoint.ts";
import { useRpcHeaders } from "../../shell/rpc-headers/use-headers.ts";
import { exitCodeAfter, handlingSignals } from "../../shell/signals.ts";
import type { Output } from "../../shell/terminal.ts";
import { endpointsFrom } from "../create/own-endpoints.ts";
import { refuseUnsafeThreshold, UNSAFE_THRESHOLD } from "../create/unsafe-threshold.ts";
import { valueBitsFrom } from "../create/value-bits.ts";
import { checkAddress } from "../trustee/trustee-create.ts";
import { renderCluster, renderJoin, renderLookUp } from "./render.ts";

const DRY_RUN = toggle("--dry-run", "read and check everything, and keep nothing");
const OLD_NODE = required(
  "-c, --config <file>",
  "the old node's configuration; its QUORATE_ variables apply too",
);
const blockNumber = wholeNumber(0, Number.MAX_SAFE_INTEGER);

function sayNext(out: Output, steps: readonly string[]): void {
  if (!out.json) out.note(["\nNext:", ...steps].join("\n  "));
}

/**
 * Turns a signal into `process.exit`, so that the exit handler removes the scratch folder, which
 * holds history and keys. Death by signal would skip that handler.
 */
const exitingOnSignal = <T>(task: () => Promise<T>): Promise<T> =>
  handlingSignals((name) => process.exit(exitCodeAfter(name)), task);

const prepare = command({
  about:
    "step 1, each trustee: create its new directory, and a handover folder that holds no private key",
  inputs: {
    config: OLD_NODE,
    out: required("--out <dir>", "the node's new directory"),
    address: flag(
      "--address <addr>",
      "the address at which others reach the node (default: as configured)",
    ),
    dryRun: DRY_RUN,
  },
  examples: ["quorate migrate prepare --config old/node.json --out anna"],
  notes:
    "Stop the old node first. Running the command again keeps the keys, and copies the journals again.",
  run: async ({ config, dryRun = false, ...given }, out) => {
    if (given.address !== undefined) checkAddress(given.address);
    const report = await prepareTrustee({
      ...given,
      dryRun,
      old: readOldNode(config, process.env),
    });
    const { nodeId, votes, accusations, handover } = report;
    for (const warning of report.warnings) out.warn(warning);
    out.answer(
      { outcome: dryRun ? "dry-run" : "written", ...report },
      `${handover} ${dryRun ? "would hold" : "holds"} the card of ${nodeId}, ${votes} votes and ${accusations} accusations`,
    );
    if (!dryRun)
      sayNext(out, [`send ${handover} to the operator, who runs: ${COMMAND} migrate cluster`]);
  },
});

const cluster = command({
  about: "step 2, the operator: copy the history, list the old ids, and make the first charter",
  inputs: {
    handovers: argument<readonly string[]>("<handovers...>", "each trustee's folder from step 1"),
    config: required(
      "-c, --config <file>",
      "the old submitter's configuration; its QUORATE_ variables apply too",
    ),
    out: required("--out <dir>", "the new cluster's directory"),
    backup: flag("--backup <dir>", "read this old backup instead of etcd and PostgreSQL"),
    order: ORDER,
    etcd: flag(
      "--etcd <urls>",
      "the new cluster's etcd (default: the old one, which needs a new --name)",
      httpUrls,
    ),
    postgres: flag(
      "--postgres <url>",
      "the new cluster's PostgreSQL (default: a new schema in the old one)",
    ),
    rpc: flag(
      "--rpc <urls>",
      "EVM endpoints, separated by commas (default: the old ones)",
      httpUrls,
    ),
    ownEndpoint: OWN_ENDPOINT,
    name: flag(
      "--name <id>",
      "the new cluster's id (default: the old one)",
      parsedBy(parseClusterId),
    ),
    threshold: flag(
      "-t, --threshold <t>",
      "how many trustees must vote for the same value (default: as before)",
      wholeNumber(1, 100),
    ),
    unsafeThreshold: UNSAFE_THRESHOLD,
    valueBits: flagOr<ValueBits>(
      64,
      "--value-bits <bits>",
      "width of values, fixed for the cluster's lifetime: 64 as in the old cluster, or 256",
      valueBitsFrom,
    ),
    without: repeated("--without <name>", "leave this trustee out; may be repeated"),
    dryRun: DRY_RUN,
  },
  examples: [
    "quorate migrate cluster handovers/* --config old/submitter.json --etcd https://etcd-new:2379 --out new",
    "quorate migrate cluster handovers/* --config old/submitter.json --backup last --order trustees --out new",
  ],
  notes:
    "It only reads the old cluster. Running it again verifies the directory, and changes nothing.",
  run: async ({ config, dryRun = false, ...given }, out) => {
    const old = readOldSubmitter(config, process.env);
    const { order, etcd, postgres, name = old.settings.clusterId, out: directory } = given;
    if (order === "trustees" && (etcd ?? postgres) !== undefined)
      throw usageError("--order trustees can't be used with --etcd or --postgres");
    if (order === "etcd" && etcd === undefined && name === old.settings.clusterId)
      throw usageError(
        `the old etcd still holds the data of cluster ${name}: give the new cluster another --etcd or another --name, or use --order trustees`,
      );
    const { quorum } = endpointsFrom(given.rpc ?? old.settings.chain.rpcUrls, given.ownEndpoint);
    const checkThreshold = refuseUnsafeThreshold.bind(null, given);
    const report = await exitingOnSignal(() =>
      migrateCluster({ ...given, quorum, checkThreshold, dryRun, old }, out.note),
    );
    for (const warning of report.warnings) out.warn(warning);
    const unmade = report.outcome === "dry-run" ? { fingerprint: null } : {};
    const charter = { ...charterSummary(report.charter), ...unmade };
    out.answer({ ...report, charter }, renderCluster(report, directory));
    if (report.outcome !== "written") return;
    const withEtcd = (...steps: readonly string[]) => (order === "etcd" ? steps : []);
    sayNext(out, [
      `${COMMAND} cluster deploy-contract ${directory} --pay-with YOUR.key`,
      ...withEtcd(
        `${COMMAND} cluster secure-etcd ${directory} --certificates    then start etcd with them`,
        `${COMMAND} cluster secure-etcd ${directory}`,
        `${COMMAND} cluster init ${directory}`,
      ),
      `send each trustee its own folder of ${directory}, for: ${COMMAND} migrate join`,
      ...withEtcd(
        `${COMMAND} submitter --config ${join(directory, "submitter", "submitter.json")}`,
      ),
    ]);
  },
});

const joinCommand = command({
  about: "step 3, each trustee: verify the list and the charter, and write the node's files",
  inputs: {
    folder: argument("<folder>", "this trustee's folder from step 2"),
    config: OLD_NODE,
    out: required("--out <dir>", "the node's new directory from step 1"),
    rpc: required(
      "--rpc <urls>",
      "this trustee's own EVM endpoints, separated by commas",
      httpUrls,
    ),
    ownEndpoint: OWN_ENDPOINT,
    unsafeThreshold: UNSAFE_THRESHOLD,
    backup: flag("--backup <dir>", "compare with this old backup instead of the old etcd"),
    cluster: flag(
      "--cluster <file>",
      "your own copy of the old cluster.json, to verify trustees and threshold",
    ),
    fromBlock: flagOr(
      0,
      "--from-block <number>",
      "a block before the old contract's first record",
      blockNumber,
    ),
    toBlock: flag(
      "--to-block <number>",
      "ignore what the old contract recorded after this block",
      blockNumber,
    ),
    acceptChanges: toggle(
      "--accept-changes",
      "accept the changes that a run without this flag lists",
    ),
    dryRun: DRY_RUN,
  },
  examples: [
    "quorate migrate join received --config old/node.json --cluster old/cluster.json --rpc https://one.example,https://two.example,https://three.example --out anna",
  ],
  notes:
    "Exit code 1: it found a fault, or changes that were not accepted. Nothing is written then.",
  run: async ({ config, dryRun = false, acceptChanges = false, ...given }, out) => {
    const old = readOldNode(config, process.env);
    const { quorum } = endpointsFrom(given.rpc, given.ownEndpoint);
    const checkThreshold = refuseUnsafeThreshold.bind(null, given);
    const report = await exitingOnSignal(() =>
      joinCluster({ ...given, quorum, checkThreshold, dryRun, acceptChanges, old }, out.note),
    );
    out.answer(
      { ...report, charter: charterSummary(report.charter) },
      renderJoin(report, given.out),
    );
    const account = report.charter.byNodeId.get(old.settings.nodeId)?.evmAddress;
    if (report.outcome === "written")
      sayNext(out, [
        "compare the charter and the old contract above with the other trustees",
        `with --order trustees, fund ${account}`,
        ...(useRpcHeaders() === null ? [] : ["set rpcHeadersFile in the new node.json"]),
        `${COMMAND} node --config ${join(given.out, "node.json")}`,
      ]);
    return exitCodeIf(report.outcome !== "refused" && report.outcome !== "unaccepted");
  },
});

const lookup = command({
  about: "show what became of an old id: its old contract, votes and violations",
  inputs: {
    txId: TX,
    dir: flagOr(".", "--dir <dir>", "the new cluster's directory, or a trustee's"),
  },
  examples: [
    "quorate migrate lookup tx-1 --dir new",
    "quorate migrate lookup tx-1 --json | jq .history",
  ],
  notes: "It needs no server. Exit code 1: the old cluster did not use this id.",
  run: async ({ txId, dir }, out) => {
    const { id, list, history } = await lookUpOldId(dir, txId);
    if (id === null)
      throw new CliError(`the pre-charter cluster ${list.clusterId} did not use ${txId}`);
    const { clusterId, chainId, contractAddress } = list;
    out.answer(
      { ...id, clusterId, chainId, contractAddress, history },
      renderLookUp(id, list, history),
    );
  },
});

export const COMMANDS = { migrate: group({ prepare, cluster, join: joinCommand, lookup }) };
