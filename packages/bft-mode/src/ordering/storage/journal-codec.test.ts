import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { serialize } from "node:v8";
import { scratchFile } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { emptyJournal } from "../../consensus/state.ts";
import { BlockStore } from "./block-store.ts";

const statement = {
  type: "PREPARE",
  height: 7,
  round: 2,
  hash: "h",
  prepared: 0,
  from: "peer",
  signature: "s",
};
const block = { height: 7, parent: "p", proposer: "peer", rejoins: ["n"], payload: '{"é":1}' };
const proposal = { kind: "proposal", statement, block, changes: [statement], prepares: [] };
const locked = (on) => ({
  height: 7,
  statements: [statement],
  proposal,
  lock: { block: on, statements: [statement] },
});
const JOURNALS = [
  null,
  emptyJournal(3),
  { ...locked(block), lock: null },
  locked({ ...block }),
  locked({ ...block, payload: "other" }),
  { ...locked(block), proposal: null },
];

/** The store, and its journal's row as another program sees it. */
function open() {
  const directory = scratchFile("blocks");
  const blocks = new BlockStore(directory);
  const file = new DatabaseSync(join(directory, "log.db"));
  onTestFinished(() => {
    file.close();
    blocks.close();
  });
  return {
    blocks,
    row: () => Buffer.from(file.prepare("SELECT value FROM note").get().value),
    putRow: (bytes) => file.prepare("REPLACE INTO note VALUES ('journal', '', ?)").run(bytes),
  };
}

test.each(JOURNALS)("a journal is read in the layout of each release: %#", async (journal) => {
  const { blocks, row, putRow } = open();
  await blocks.persist(journal);
  expect(blocks.loadJournal()).toEqual(journal);
  // Releases 0.3.0 to 0.6.0 wrote V8's copy before the JSON, and earlier ones only that copy.
  putRow(Buffer.concat([serialize(emptyJournal(1)), row()]));
  expect(blocks.loadJournal()).toEqual(journal);
  await blocks.persist(emptyJournal(1));
  putRow(serialize(journal));
  expect(blocks.loadJournal()).toEqual(journal);
});

test("the journal's JSON is frozen, and has a block once", async () => {
  const { blocks, row } = open();
  await blocks.persist(locked({ ...block }));
  const said = `{"type":"PREPARE","height":7,"round":2,"hash":"h","prepared":0,"from":"peer","signature":"s"}`;
  const proposed = String.raw`{"height":7,"parent":"p","proposer":"peer","rejoins":["n"],"payload":"{\"é\":1}"}`;
  const json = `{"format":1,"journal":{"height":7,"statements":[${said}],"proposal":{"kind":"proposal","statement":${said},"block":${proposed},"changes":[${said}],"prepares":[]},"lock":{"block":null,"statements":[${said}]}}}`;
  expect(row().indexOf(json)).toBe(0);
  expect(blocks.loadJournal()).toEqual(locked(block));
});

test("a newer format is named with its version, and is not called damage", async () => {
  const { blocks, row, putRow } = open();
  await blocks.persist(emptyJournal(1));
  const withFormat = (text) =>
    Buffer.from(
      row()
        .toString("latin1")
        .replace(/"format":\d/, text),
      "latin1",
    );
  putRow(withFormat('"format":2'));
  expect(() => blocks.loadJournal()).toThrow(/consensus journal .*version 2/);
  putRow(withFormat('"format"?1'));
  expect(() => blocks.loadJournal()).toThrow(/log\.db .*a row is damaged/);
  putRow(serialize(emptyJournal(1)).fill(99, 1, 2));
  expect(() => blocks.loadJournal()).toThrow(/version 99 of V8's format.*keep the files/);
  expect(() => blocks.notes("journal")).toThrow(/version 99 of V8's format/);
});
