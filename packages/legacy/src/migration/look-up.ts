import { existsSync } from "node:fs";
import { join } from "node:path";
import type { TxId } from "@quorate/core";
import { requireFileIn } from "../errors.ts";
import type { ListHeader, OldId } from "../list/format.ts";
import { HISTORY_FILE, History, quoted } from "../source/history.ts";
import { ID_SECTIONS } from "../source/ids.ts";
import { openMigrated } from "./join.ts";

type Rows = readonly Readonly<Record<string, unknown>>[];

export interface LookUp {
  readonly list: ListHeader;
  readonly id: OldId | null;
  /** Every stored row that names the id, by table. Null where the directory has no history file. */
  readonly history: Readonly<Record<string, Rows>> | null;
}

/** Looks up an old id in the operator's or a trustee's migrated directory. */
export async function lookUpOldId(directory: string, txId: TxId): Promise<LookUp> {
  requireFileIn(directory, "charter.json", "the new cluster's directory with --dir");
  const { list } = await openMigrated(directory);
  const id = await list.find(txId).finally(() => list.close());
  const file = join(directory, HISTORY_FILE);
  return {
    list: list.header,
    id,
    history: id !== null && existsSync(file) ? rowsOf(file, txId) : null,
  };
}

function rowsOf(file: string, txId: TxId): Readonly<Record<string, Rows>> {
  using history = History.open(file);
  const { database } = history;
  // "0" follows "/" in ASCII, so this range selects all keys that start with `key/`.
  const below = database.prepare(
    "SELECT * FROM etcd WHERE key = :key OR (key > :key || '/' AND key < :key || '0')",
  );
  const found = new Map<string, Rows>();
  found.set(
    "etcd",
    ID_SECTIONS.flatMap((section) => below.all({ key: `${section}/${txId}` })),
  );
  for (const table of history.tables("tx_id"))
    found.set(table, database.prepare(`SELECT * FROM ${quoted(table)} WHERE tx_id = ?`).all(txId));
  return Object.fromEntries([...found].filter(([, rows]) => rows.length > 0));
}
