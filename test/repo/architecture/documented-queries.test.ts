import { join } from "node:path";
import { SPAN_NAMES } from "@quorate/core/ports";
import { expect, test } from "vitest";
import { keysOf } from "../../../packages/etcd-mode/src/etcd-store/layout/keys.ts";
import { find, REPOSITORY, read } from "./lint.ts";

const PAGE = "docs/reference/queries.md";

const matches = (text, pattern) => Array.from(text.matchAll(pattern), ([, found]) => found);

/** Each key that is no range, with a placeholder for each parameter of its function. */
function etcdKeys() {
  const { root, parts: _parts, ...keys } = keysOf("CLUSTER");
  const placeholders = {
    txId: "ID",
    nodeId: "NAME",
    peerId: "PEER",
    id: "BATCH",
    batchId: "BATCH",
    signer: "ADDRESS",
    fingerprint: "HASH",
    runStartedAtMs: "START",
    leaseId: "LEASE",
    candidateKey: keys.candidate("ROLE", "LEASE"),
  };
  const spell = (key) => {
    if (typeof key === "string") return key;
    const own = { ...placeholders, name: key === keys.proofs ? "PROOF" : "ROLE" };
    const parameters = String(key).split("=>")[0].match(/\w+/g);
    return key(...parameters.map((name) => own[name] ?? name.toUpperCase()));
  };
  return Object.values(keys)
    .map((key) => spell(key).slice(root.length).replace(/\/0+/, "/"))
    .filter((key) => !key.endsWith("/"));
}

const SQL = find("sql/**/*.sql").map(read).join("\n");
const views = matches(SQL, /^CREATE (?:OR REPLACE )?VIEW (\w+)/gm);

/** The functions that return data, and that no other SQL calls. */
const functions = matches(
  SQL,
  /^CREATE (?:OR REPLACE )?FUNCTION (\w+\([^)]*\))(?! RETURNS trigger)/gm,
)
  .filter((signature) => SQL.split(`${signature.split("(")[0]}(`).length === 2)
  .map((signature) => signature.replaceAll(/ \w+(?=[,)])/g, ""));

function columnsOf(view) {
  const [list] = matches(SQL, new RegExp(`VIEW ${view} AS\\s+SELECT([^]*?\\n)  FROM`, "g"));
  return matches(list, /(?:^ {4}\w\.|\bAS )(\w+),?$/gm);
}

// After a change of a name: vitest run -u on this file, and then describe each new row.
test("the page for queries names each etcd key, SQL view, function and span", async () => {
  const tables = {
    Key: etcdKeys(),
    "View or function": [...views, ...functions],
    "Column of the views": columnsOf(views[0]),
    Span: SPAN_NAMES,
  };
  const page = read(PAGE);
  const meanings = new Map(
    Array.from(page.matchAll(/^\| `(.+?)` \| (.*) \|$/gm), ([, name, meaning]) => [name, meaning]),
  );
  const rowOf = (name) => `| \`${name}\` | ${meanings.get(name) ?? ""} |\n`;
  const generated = page.replaceAll(
    /^(\| (.+?) \|.*\n\|---.*\n)(?:\|.*\n)*/gm,
    (_table, head, title) => head + tables[title].map(rowOf).join(""),
  );
  await expect(generated).toMatchFileSnapshot(join(REPOSITORY, PAGE));
  const names = Object.values(tables).flat();
  expect(names.filter((name) => !meanings.get(name))).toEqual([]);
});

test("all views have the columns that the page lists once", () => {
  for (const view of views) expect(columnsOf(view), view).toEqual(columnsOf(views[0]));
});
