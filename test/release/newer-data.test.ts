import { hash } from "node:crypto";
import { globSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { FORMATS } from "@quorate/core";
import { expect, test } from "vitest";
import { jsonOf, LOG_NODE, NODE, textOf } from "./lib/file-readers.ts";
import { readFixture } from "./lib/fixtures.ts";
import { fileReadersOf } from "./lib/readers.ts";
import { CURRENT, SECOND } from "./lib/releases.ts";

// The cases of etcd and PostgreSQL are beside their adapters.

const NEWER = 99;
type Raise = (file: string) => void;

const sqlite: Raise = (file) => {
  using database = new DatabaseSync(file);
  database.exec(`UPDATE schema_version SET version = ${NEWER}`);
};
/** Writes the newer version in place of the digits that follow a text. */
const after =
  (text: string): Raise =>
  (file) => {
    const [before, ...rest] = textOf(file).split(text);
    expect(rest, `${file} states its version`).not.toEqual([]);
    writeFileSync(file, before + text + rest.join(text).replace(/^\d+/, String(NEWER)));
  };
/** For the files that state no version so far. */
const mark =
  (name: string): Raise =>
  (file) =>
    writeFileSync(file, `${JSON.stringify({ format: `quorate-${name}/${NEWER}`, unknown: 1 })}\n`);

const DOCUMENTS = "signed files, as commands load them";
const ACCUSATIONS = "accusations.journal and its bans";
/** The format's name in FORMATS if it has one, a file, how a newer release marks it, and its reader. */
const CASES: readonly (readonly [string | null, string, Raise, string])[] = [
  ["accusationJournal", `${NODE}/accusations.journal`, mark("accusation-journal"), ACCUSATIONS],
  ["backup", "etcd/backup/manifest.json", after("quorate/backup/v"), "a backup's manifest"],
  ["bans", `${NODE}/accusations.journal.bans`, mark("bans"), ACCUSATIONS],
  ["card", `${NODE}/card.json`, after("quorate-card/"), DOCUMENTS],
  ["certificate", "etcd/certificate.json", after("quorate-certificate/"), DOCUMENTS],
  ["charter", "etcd/charter.json", after("quorate-charter/"), DOCUMENTS],
  ["charter", "etcd/proposal.json", after("quorate-charter/"), DOCUMENTS],
  ["charters", `${NODE}/charters.json`, mark("charters"), "charters.json"],
  [null, `${NODE}/charters.json`, raiseRules, "charters.json"],
  ["configuration", `${NODE}/node.json`, mark("configuration"), "node.json and submitter.json"],
  ["configuration", `${NODE}/observer.json`, mark("configuration"), "observer.json"],
  ["devState", "dev/state.json", mark("dev-state"), "state.json of dev up"],
  ["evidence", "etcd/evidence.json", after("quorate-evidence/"), "evidence file"],
  ["ledger", `${NODE}/ledger/manifest.jsonld`, after('"version": "'), "a ledger's manifest"],
  ["ledgerHead", `${NODE}/ledger/head.json`, after("quorate-ledger-head/"), "a node's ledger"],
  [
    "ledgerPledge",
    `${NODE}/ledger/pledge.json`,
    after("quorate-ledger-pledge/"),
    "a node's pledge",
  ],
  ["oldIds", "made/old-ids.txt", after("quorate-old-ids/"), "old-ids.txt"],
  ["outcomeJournal", `${NODE}/outcomes.journal`, after("outcome-journal/"), "outcomes.journal"],
  ["tokens", `${NODE}/tokens.json`, mark("tokens"), "keys and tokens"],
  [null, `${NODE}/votes.journal`, sqlite, "votes.journal"],
  [null, `${NODE}/votes.journal.spent`, sqlite, "votes.journal.spent"],
  [null, `${NODE}/outcomes.journal.index`, sqlite, "outcomes.journal with its index"],
  [null, `${NODE}/observer.db`, sqlite, "observer.db"],
  [null, `${LOG_NODE}/blocks/log.db`, sqlite, "log.db and state.db"],
  [null, `${LOG_NODE}/blocks/state.db`, sqlite, "log.db and state.db"],
  [null, `${LOG_NODE}/blocks/sender.db`, sqlite, "sender.db"],
  [null, "etcd/ledger-copy/audit.sqlite", sqlite, "an audit's index"],
  [null, "made/old-history.db", sqlite, "old-history.db"],
];

function raiseRules(file: string): void {
  const json = jsonOf(file);
  json.charters.at(-1).document.rules.version = NEWER;
  writeFileSync(file, JSON.stringify(json));
}

const digestOf = (file: string): string => hash("sha256", readFileSync(file));

test.each(CASES.map(([, file, raise, reader]) => ({ file, raise, reader })))(
  "$file of a newer release is refused untouched, with its name and both versions",
  async ({ file, raise, reader }) => {
    const { refusal, isUnchanged } = await readFixture(SECOND, CURRENT, async (release, path) => {
      raise(path(file));
      const before = digestOf(path(file));
      const read = fileReadersOf(SECOND)[reader](release, path);
      const message = await read.then(
        () => "it was read",
        (error) => error.message,
      );
      return { refusal: message, isUnchanged: digestOf(path(file)) === before };
    });
    expect(refusal).toContain(basename(file));
    expect(refusal).toMatch(/format version 99, and this release reads up to version \d\b/);
    expect(isUnchanged).toBe(true);
  },
);

test("each format with a mark, and each SQLite file, has a case", async () => {
  expect(new Set(CASES.flatMap(([format]) => format ?? []))).toEqual(new Set(Object.keys(FORMATS)));
  const databases = await readFixture(SECOND, CURRENT, async (_release, path) =>
    globSync(path("**")).filter(
      (file) => statSync(file).isFile() && textOf(file).startsWith("SQLite format 3"),
    ),
  );
  const covered = CASES.filter(([, , raise]) => raise === sqlite).map(([, file]) => basename(file));
  expect(new Set(databases.map((file) => basename(file)))).toEqual(new Set(covered));
});
