import { readFileSync } from "node:fs";
import { deserialize } from "node:v8";
import type { LocalNode } from "@quorate/dev/cluster";
import { decodeJournal } from "../../../../packages/bft-mode/src/ordering/storage/journal-codec.ts";
import { readFile } from "../check/log-files.ts";
import { isRecord } from "../json-rpc.ts";
import type { OldCluster } from "./old-cluster.ts";

// A node loads some records without parsing them, and soon overwrites them. After a renamed field
// it would start, and have forgotten what it signed. So the drill compares what both releases write.

export function readUnparsedRecords({ order, path }: OldCluster, { name }: LocalNode): object {
  if (order === "etcd") {
    const read = (file: string) => JSON.parse(readFileSync(path(name, "ledger", file), "utf8"));
    return { head: read("head.json"), pledge: read("pledge.json") };
  }
  const notes = readFile(path(name, "blocks"), "log", (rows) => rows("SELECT * FROM note"));
  return Object.fromEntries(
    notes.map(({ kind, source, value }) => {
      const decode = kind === "journal" ? decodeJournal : deserialize;
      return [`${kind}/${source}`, decode(value)];
    }),
  );
}

/** The paths of the fields that only `before` has. */
export function lostFields(before: unknown, after: unknown): string[] {
  if (!isRecord(before) || !isRecord(after)) return [];
  return Object.entries(before).flatMap(([name, value]) => {
    if (value !== undefined && !(name in after)) return [name];
    return lostFields(value, after[name]).map((inner) => `${name}.${inner}`);
  });
}
