import { writeFileSync } from "node:fs";
import { recordKeyOf } from "@quorate/core";
import { recoverSigner } from "@quorate/evm";
import { audit, LedgerCopy, sampleLedger } from "@quorate/ledger";
import { createVoteSigner, verifyEd25519 } from "@quorate/platform/crypto";
import { readVotes } from "@quorate/platform/files/votes";
import { NODE_STATUS } from "@quorate/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import {
  done,
  failure,
  quorate,
  quorateProgram,
  runProcess,
  serve,
  useScratch,
} from "../../testing/fixtures.ts";
import { FORMATS } from "./formats.ts";

const IDS = Array.from({ length: 7 }, (_, i) => `sample-${i}`);
const crypto = { verify: verifyEd25519, recover: recoverSigner };
const ledger = await sampleLedger(
  { transactions: IDS.length, frameVotes: 3, signerOf: createVoteSigner },
  crypto,
);
const CHARTER = (await audit(ledger, {}, crypto)).report.charter;
const at = useScratch();
const NO_LOSS = { results: [], next: null, checking: false };

/** A node's ledger, as a proxy serves it below a path. */
async function serveNode(files = ledger, lost = NO_LOSS): Promise<string> {
  const answers = { "/quorate/v1/lost-results": lost, "/quorate/v1/status": NODE_STATUS };
  const origin = await serve(async ({ url = "" }, response) => {
    const answer = answers[url.split("?")[0]];
    if (answer) return response.end(JSON.stringify(answer));
    const [, path] = url.split(/^\/quorate\/ledger\//);
    const bytes = path === undefined ? null : await files.read(path);
    response.writeHead(bytes === null ? 404 : 200).end(bytes);
  });
  return `${origin}/quorate`;
}

/** Three pages. Every tenth result is aborted, and number 603 is in the given state. */
function serveSubmitter(state = "FINALIZED"): Promise<string> {
  const stateOf = (i) => (i === 603 ? state : i % 10 === 0 ? "ABORTED" : "FINALIZED");
  const empty = { nonce: null, txHash: null, blockNumber: null, reason: null, finalizedAt: null };
  const rest = { key: "", epoch: 1, decisionRevision: "1", tries: 0, confirmedAt: null };
  const times = { queuedAt: new Date(0).toISOString(), archivedAt: null };
  const all = Array.from({ length: 1_100 }, (_, i) => ({
    ...empty,
    ...rest,
    ...times,
    txId: `tx-${i}`,
    value: String(i),
    state: stateOf(i),
  }));
  return serve(({ url = "" }, response) => {
    const query = new URL(url, "http://localhost").searchParams;
    const from = Number(query.get("after"));
    const to = from + Number(query.get("limit"));
    const next = to < all.length ? String(to) : null;
    response.end(JSON.stringify({ submissions: all.slice(from, to), next }));
  });
}

async function idsInPages(source: string, limit: number): Promise<string[]> {
  const ids: string[] = [];
  for (let after = []; ;) {
    const page = JSON.parse(await done("export", source, "--json", `--limit=${limit}`, ...after));
    expect(page.results.length).toBeLessThanOrEqual(limit);
    ids.push(...page.results.map(({ id }) => id));
    after = [`--after=${page.cursor}`];
    if (page.hasMore) continue;
    expect(JSON.parse(await done("export", source, "--json", ...after)).results).toEqual([]);
    return ids;
  }
}

test.each([1, 2, 3, 7, 100])("pages of %d hold each result of a ledger once", async (limit) => {
  expect(await idsInPages(`--node=${await serveNode()}`, limit)).toEqual(IDS);
});

test("pages hold each final result of a submitter once", async () => {
  const source = `--submitter=${await serveSubmitter()}`;
  const final = [...Array(1_100).keys()].filter((i) => i % 10 !== 0);
  for (const limit of [300, 449])
    expect(await idsInPages(source, limit)).toEqual(final.map((i) => `tx-${i}`));
});

test.each([
  ["INCLUDED", 0],
  ["QUARANTINED", 1],
])("an export ends before a result that is %s, and its cursor leads to it", async (state, code) => {
  const first = await quorate("export", "--json", `--submitter=${await serveSubmitter(state)}`);
  expect(first).toMatchObject({ code, stderr: expect.stringContaining("ends before tx-603") });
  const { results, cursor, waitsFor } = JSON.parse(first.stdout);
  expect([results.at(-1).id, waitsFor]).toEqual(["tx-602", { txId: "tx-603", state }]);
  const rest = ["--json", `--submitter=${await serveSubmitter()}`, `--after=${cursor}`];
  expect(JSON.parse(await done("export", ...rest)).results[0].id).toBe("tx-603");
});

test.each([
  ["etcd was replaced", 1],
  ["etcd has compacted revision 12 before trustees compared what follows", 0],
])("an export across the gap %j exits with %d, and has the other results", async (reason, code) => {
  const sample = { transactions: 1, frameVotes: 1, signerOf: createVoteSigner };
  const files = await sampleLedger(sample, crypto);
  const copy = await LedgerCopy.load(files, crypto);
  const before = copy.checkpoint();
  copy.offer({ type: "gap", lineage: "1", reason }, { ...copy.fold.cursor, placed: true });
  await copy.flush();
  const note = new TextDecoder().decode(await files.read("checkpoint"));
  await files.put("checkpoint", note.replace(before, copy.checkpoint()));
  const exported = await quorate("export", "--node", await serveNode(files));
  expect(exported).toMatchObject({ code, stdout: expect.stringContaining("sample-0") });
});

test("an export omits a dropped result, ends before a missing one, and later continues there", async () => {
  const lostAs = (state, txId) => {
    return { key: recordKeyOf(NODE_STATUS.clusterId, txId), txId: null, value: "1", state };
  };
  const results = [lostAs("dropped", IDS[1]), lostAs("missing", IDS[3])];
  const node = await serveNode(ledger, { ...NO_LOSS, results });
  const first = await quorate("export", "--json", `--node=${node}`);
  expect(first).toMatchObject({ code: 1, stderr: expect.stringContaining(`before ${IDS[3]}`) });
  const page = JSON.parse(first.stdout);
  expect(page.results.map(({ id }) => id)).toEqual([IDS[0], IDS[2]]);
  const rest = ["--json", `--node=${await serveNode()}`, `--after=${page.cursor}`];
  expect(JSON.parse(await done("export", ...rest)).results[0].id).toBe(IDS[3]);
});

test.each([
  ["is still checking", { ...NO_LOSS, checking: true }],
  ["can't name its lost results", null],
])("nothing is exported from a node that %s", async (_, lost) => {
  const node = await serveNode(ledger, lost);
  expect(await quorate("export", "--node", node)).toEqual(failure(1, "nothing was exported"));
});

test("CSV has a header, and its end says how to go on", async () => {
  const { stdout, stderr } = await quorate("export", "--node", await serveNode(), "--limit=2");
  expect(stdout.split("\n")).toEqual([
    "id,value,valueHex,chainTx",
    expect.stringContaining(`"'sample-0","'0","'0x${"0".repeat(64)}",`),
    expect.stringContaining(`"'sample-1","'1",`),
  ]);
  expect(stderr).toMatch(/results: 2; there are more: --after 2027-\d+-2$/);
});

test("no cell is a number, a date or a formula to a spreadsheet", () => {
  const row = { id: "may-1", value: String(2n ** 255n), valueHex: null, chainTx: '=A1&",x"' };
  expect(FORMATS.csv.lineOf(row)).toBe(`"'may-1","'${2n ** 255n}",,"'=A1&"",x"""`);
});

test("vote --file reads exported JSON Lines", async () => {
  const lines = await done("export", "--node", await serveNode(), "--format=jsonl");
  const read = await readVotes([Buffer.from(lines)], { valueBits: 64 });
  expect(read.value.votes.slice()).toMatchObject(
    IDS.map((txId, i) => ({ txId, value: BigInt(i) })),
  );
});

test("a wrong cursor or a missing ledger gives an error and no rows", async () => {
  const node = await serveNode();
  const exported = (...flags) => quorate("export", "--node", ...flags);
  expect(await exported(node, "--after=s-1")).toEqual(failure(2, "from the same source"));
  expect(await exported(node, "--after=2027-9999-1")).toEqual(failure(1, "ends before --after"));
  expect(await exported(`${node}/none`)).toEqual(failure(1, "--submitter URL"));
});

test.each(["", "/", "/ledger"])("audit finds the ledger at /quorate%s", async (end) => {
  const { stdout } = await quorate(
    "audit",
    `${await serveNode()}${end}`,
    "--json",
    `--charter=${CHARTER}`,
  );
  expect(JSON.parse(stdout)).toMatchObject({ verdict: "PASS" });
});

test("audit passes only against a charter that the user trusts", async () => {
  const url = await serveNode();
  expect(await quorate("audit", url)).toEqual(failure(2, "--charter HASH"));
  const codeUnder = async (charter) => {
    writeFileSync(at("anna.json"), JSON.stringify({ charter }));
    vi.stubEnv("QUORATE_CONFIG", at("anna.json"));
    return (await quorate("audit", url)).code;
  };
  onTestFinished(() => void vi.unstubAllEnvs());
  expect([await codeUnder(CHARTER), await codeUnder(`0x${"ab".repeat(32)}`)]).toEqual([0, 1]);
});

test("an export to a full disk fails, and names no cursor", async () => {
  const line = [...quorateProgram(), "export", "--node", await serveNode()];
  expect(await runProcess(["sh", "-c", '"$@" >/dev/full', "sh", ...line])).toEqual({
    code: 1,
    stdout: "",
    stderr: "quorate: the output can't be written (the disk is full), so its file is incomplete\n",
  });
});

test.each(["--rpc", "--charter", "--since", "--token-file", "--accept-gap"])(
  "audit refuses an empty %s, as from an unset variable",
  async (flag) => {
    const said = await quorate("audit", await serveNode(), `--charter=${CHARTER}`, flag, "");
    expect(said).toEqual(failure(2, `${flag} is empty`));
  },
);
