import { existsSync } from "node:fs";
import { copyFile, rename } from "node:fs/promises";
import { join } from "node:path";
import type { Charter } from "@quorate/core";
import { type PlannedFile, secretFile } from "@quorate/founding";
import { VOTE_JOURNAL } from "@quorate/platform/journals";
import { nodeSchema } from "@quorate/platform/settings";
import { atomically, openSqlite } from "@quorate/platform/sqlite";
import { MigrationError, requireFileIn } from "../errors.ts";
import { LIST_FILE } from "../list/format.ts";
import { checked, type OldNode, readSettings } from "../source/configuration.ts";
import type { Finality } from "../source/contract.ts";
import type { Journals } from "../source/journals.ts";
import { putFiles, syncFile } from "./directories.ts";
import { textOf } from "./plan.ts";
import { type Rewritten, rewrite } from "./rewrite.ts";
import { ensureFile, giveToOwner } from "@quorate/platform/files";

export const NODE_FILE = "node.json";
const OUTCOMES_FILE = "outcomes.journal";

/** The only node settings that are taken from the files that the operator prepared. */
const FROM_OPERATOR = [
  "clusterId",
  "charter",
  "order",
  "consensus.peers",
  "etcd.hosts",
  "etcd.userName",
  "chain.chainId",
  "chain.contractAddress",
  "chain.factoryAddress",
  "chain.finality",
  "chain.pollMs",
  "sender.feeCapGwei",
];
/**
 * Credential files have fixed names. Otherwise a malicious operator could name the node's private
 * key as a password file, and the node would send it to a server.
 */
const CREDENTIALS = {
  "etcd.caFile": "etcd-ca.pem",
  "etcd.certFile": "etcd.pem",
  "etcd.keyFile": "etcd.key",
  "etcd.passwordFile": "etcd.password",
  "submitter.tokenFile": "submitter.token",
};

/**
 * The epoch given to votes that are imported from the old journal. No charter has this epoch, so
 * the node never resends those votes.
 */
const IMPORTED_EPOCH = Number.MAX_SAFE_INTEGER;

export interface NodeFiles {
  readonly configuration: Rewritten;
  readonly copies: readonly PlannedFile[];
  /** The operator chose `finality` and `feeCapGwei`. The old node's configuration had neither. */
  readonly finality: Finality;
  readonly feeCapGwei: number | null;
  /** Warnings about the new settings, which the trustee must accept. */
  readonly changes: readonly string[];
}

/** The settings that the trustee chooses, whatever the operator's folder says. */
interface OwnChoices {
  readonly rpcUrls: readonly string[];
  readonly quorum: 1 | undefined;
  readonly address: string | null;
}

/** Merges a node's old settings with those in the operator's folder. */
export function planNodeFiles(
  old: OldNode,
  folder: string,
  charter: Charter,
  { rpcUrls, quorum, address }: OwnChoices,
): NodeFiles {
  requireFileIn(folder, NODE_FILE, `the folder "${old.settings.nodeId}" that the operator sent`);
  const offered = readSettings(join(folder, NODE_FILE));
  if (
    offered.get("nodeId") !== old.settings.nodeId ||
    offered.get("charter") !== charter.fingerprint
  )
    throw new MigrationError(
      `${folder} is not the folder of ${old.settings.nodeId} under this charter: ask for yours`,
    );
  const settings = new Map([...offered].filter(([path]) => FROM_OPERATOR.includes(path)));
  settings.set("chain.rpcUrls", rpcUrls).set("keyFile", "node.key").set("evmKeyFile", "evm.key");
  if (quorum !== undefined) settings.set("chain.quorum", quorum);
  const names = ["charter.json"];
  for (const [setting, name] of Object.entries(CREDENTIALS)) {
    if (!offered.has(setting)) continue;
    settings.set(setting, name);
    names.push(name);
  }
  const { nodeId, network } = old.settings;
  const { chain, sender, order } = checked(
    nodeSchema,
    new Map(settings).set("nodeId", nodeId).set("network.listen", network.listen),
    `${join(folder, NODE_FILE)} has wrong settings. Ask the operator for your folder again`,
  );
  const finality =
    chain.finality.kind === "confirmations" ? chain.finality.blocks : chain.finality.kind;
  const changes: string[] = [];
  if (typeof finality === "number")
    changes.push(`the operator treats a block as final after ${finality} confirmations`);
  const isOwn = (one: string): boolean => one.replace(/\/p2p\/.*/, "") === address;
  if (address !== null && ![...network.announce, ...network.listen].some(isOwn)) {
    settings.set("network.announce", [address]);
    if (!network.listen.some((one) => portOf(one) === portOf(address)))
      changes.push(
        `other nodes dial ${address}, but your node listens on another port: forward it, or change network.listen`,
      );
  }
  let { given } = old;
  if (order === "trustees") {
    names.push("blocks/new");
    given = new Map(
      [...given].filter(([path]) => path !== "submitter.url" && !path.startsWith("etcd.")),
    );
  }
  return {
    configuration: rewrite({ ...old, given }, { path: NODE_FILE, schema: nodeSchema, settings }),
    copies: names.map((path) => ({ path, content: textOf(join(folder, path)), secret: true })),
    finality,
    feeCapGwei: order === "trustees" ? sender.feeCapGwei : null,
    changes,
  };
}

const portOf = (multiaddr: string): string | undefined => multiaddr.split("/")[4];

/** Copies the list of old ids atomically. */
export async function copyList(from: string, out: string): Promise<void> {
  const list = join(out, LIST_FILE);
  await copyFile(from, `${list}.new`);
  giveToOwner(`${list}.new`);
  await syncFile(`${list}.new`);
  await rename(`${list}.new`, list);
}

/**
 * Writes the node's files, the configuration last. So no node can start on an incomplete set, and a
 * second run completes it.
 */
export async function writeNodeFiles(
  out: string,
  parts: NodeFiles & {
    readonly charter: Charter;
    readonly listFile: string;
    readonly journals: Journals;
  },
): Promise<void> {
  await copyList(parts.listFile, out);
  // Once the outcome journal exists, a node may have run here. Do not give it fresh journals or the
  // marker "blocks/new", because it could then sign twice.
  if (!existsSync(join(out, OUTCOMES_FILE))) {
    await putFiles(out, parts.copies);
    await importVotes(join(out, "votes.journal"), parts.charter, parts.journals);
    await putFiles(out, [secretFile(OUTCOMES_FILE, parts.charter.fingerprint)]);
  }
  await putFiles(out, [parts.configuration.file]);
}

async function importVotes(path: string, charter: Charter, { votes }: Journals): Promise<void> {
  ensureFile(path);
  using database = openSqlite(path, VOTE_JOURNAL, "exclusive");
  const insert = database.prepare(
    "INSERT OR IGNORE INTO vote (tx_id, value, epoch) VALUES (?, ?, ?)",
  );
  atomically(database, () => {
    // Mark the journal as having no gaps even if the old one was truncated: the list of old ids
    // blocks every id that was dropped.
    database.prepare("INSERT OR IGNORE INTO journal VALUES (1, ?, 0)").run(charter.fingerprint);
    for (const { txId, value } of votes) insert.run(txId, String(value), IMPORTED_EPOCH);
  });
}
