import assert from "node:assert/strict";
import { existsSync, writeFileSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { jsonOf, textOf } from "./file-readers.ts";

/** How a file states its format's version. */
export interface Mark {
  /** For the formats page. */
  readonly where: string;
  readonly read: (file: string) => number;
  /** Makes it a file of another version. Without it, that refusal is tested beside the format's code. */
  readonly write?: (file: string, version: number) => void;
}

export const SQLITE: Mark = {
  where: "table `schema_version`",
  read: (file) => {
    using database = new DatabaseSync(file);
    // Release 0.1.0 left its files unmarked.
    if (!database.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'schema_version'").get())
      return 1;
    return Number(database.prepare("SELECT version FROM schema_version").get().version);
  },
  write: (file, version) => {
    using database = new DatabaseSync(file);
    database.exec(`UPDATE schema_version SET version = ${version}`);
  },
};

/** The digits that follow a text. */
export const after = (text: string, where = "`format`"): Mark => ({
  where,
  read: (file) => Number.parseInt(textOf(file).split(text)[1] ?? "1", 10),
  write: (file, version) => {
    const [before, ...rest] = textOf(file).split(text);
    assert(rest.length > 0, `${file} states its version`);
    writeFileSync(file, before + text + rest.join(text).replace(/^\d+/, String(version)));
  },
});

/** For the files that state no version so far. */
export const unmarked = (name: string): Mark => ({
  ...after(`quorate-${name}/`),
  write: (file, version) =>
    writeFileSync(
      file,
      `${JSON.stringify({ format: `quorate-${name}/${version}`, unknown: 1 })}\n`,
    ),
});

export const RULES: Mark = {
  where: "`rules.version` in the charter",
  read: (file) => jsonOf(file).charters.at(-1).document.rules.version ?? 1,
  write: (file, version) => {
    const json = jsonOf(file);
    json.charters.at(-1).document.rules.version = version;
    writeFileSync(file, JSON.stringify(json));
  },
};

export const ETCD: Mark = {
  where: "key `config/data_version`",
  read: (file) => Number(jsonOf(file).find(({ key }) => key.endsWith("/data_version")).value),
};

export const SNAPSHOT: Mark = {
  where: "`format` in its manifest",
  read: (file) => {
    const pages = ["", "-wal"].flatMap((end) => (existsSync(file + end) ? textOf(file + end) : []));
    return Number(/quorate-snapshot\/(\d+)/.exec(pages.join())[1]);
  },
};

/** For a version that only a server or a codec refuses. */
export const readOnly = ({ where, read }: Mark): Mark => ({ where, read });
