import { readdir, readFile, writeFile } from "node:fs/promises";
import {
  charterToJson,
  doubleVotingEvidence,
  emptySnapshot,
  makeEvidenceFile,
  parseEvidenceId,
  unwrap,
} from "@quorate/core";
import { verifyEd25519 as verify } from "@quorate/platform/crypto";
import { FILE_BYTES_MAX } from "@quorate/platform/files";
import { nodeAt, onlySet, testCluster, txIdOf, vote } from "@quorate/testkit";
import { beforeAll, describe, expect, it } from "vitest";
import { done, failure, quorate, runProcess, serve, useScratch } from "../../testing/fixtures.ts";

const cluster = testCluster({ trustees: 3, threshold: 2 });
const { set } = cluster;
const exporter = nodeAt(cluster, 0);
const ID = `tx-1/${nodeAt(cluster, 2).peerId}/DOUBLE_VOTING`;
const evidence = doubleVotingEvidence(vote(cluster, 2, "tx-1", 1), vote(cluster, 2, "tx-1", 2));
const input = {
  violation: { ...unwrap(parseEvidenceId(ID)), evidence, detectedAtMs: 1_700_000_001_000 },
  clusterId: set.clusterId,
  sets: onlySet(set),
  tally: { snapshot: emptySnapshot(txIdOf("tx-1")), revision: 1n },
  exporter: exporter.peerId,
  exportedAtMs: 1_700_000_002_000,
};
const GOOD = unwrap(makeEvidenceFile(input, (bytes) => exporter.signer.sign(bytes), verify));
const BAD = GOOD.replace("node-003 signed two", "node-002 signed two");
const FINDING = "node-003 signed two votes for tx-1 in epoch 1: 1 and 2";
const FINGERPRINT = set.fingerprint;

const TRUST = `--charter=${FINGERPRINT}`;

const at = useScratch();

beforeAll(async () => {
  await writeFile(at("good.json"), GOOD);
  await writeFile(at("bad.json"), BAD);
  const charter = charterToJson({ charter: set, signatures: [] });
  await writeFile(at("charter.json"), JSON.stringify(charter));
  await writeFile(at("cluster.json"), JSON.stringify({ format: "quorate-cluster/1", charter }));
  await writeFile(at("other.json"), JSON.stringify({ ...charter, threshold: 3 }));
});

describe("quorate evidence verify", () => {
  const NONE = `0x${"0".repeat(64)}`;
  const PINNED = `GOOD, PROOF: ${FINDING}; under the charter of epoch 1, which you named.`;
  const OTHER = `NOT GOOD: its charter of epoch 1 has the fingerprint ${FINGERPRINT}, which is not one that you named`;
  const under = (charters: readonly string[]) => {
    const flags = charters.flatMap((one) => ["--charter", one.startsWith("0x") ? one : at(one)]);
    return quorate("evidence", "verify", at("good.json"), ...flags);
  };

  it.each([
    [[FINGERPRINT], 0, PINNED],
    [["charter.json"], 0, PINNED],
    [["cluster.json"], 0, PINNED],
    [[NONE, FINGERPRINT], 0, PINNED],
    [[NONE], 1, OTHER],
    [["other.json"], 1, OTHER],
  ])("says in one sentence what is proven under the charters %j", async (charters, code, said) => {
    expect(await under(charters)).toEqual({
      code,
      stdout: `${at("good.json")}: ${said}`,
      stderr: "",
    });
  });

  it("passes no file without a trusted charter, and takes one from a configuration", async () => {
    const unchecked = { code: 2, stdout: expect.stringMatching(/NOT CHECKED: .*--charter/) };
    expect(await under([])).toMatchObject(unchecked);
    const underConfig = async (charter: string) => {
      await writeFile(at("anna.json"), JSON.stringify({ charter }));
      return await quorate("evidence", "verify", at("good.json"), "--config", at("anna.json"));
    };
    expect(await underConfig(NONE)).toMatchObject(unchecked);
    expect((await underConfig(FINGERPRINT)).stdout).toContain(PINNED);
  });

  it.each([
    ["format", GOOD.replace("quorate-evidence/2", "quorate-evidence/7")],
    ["charter", GOOD.replace("quorate-charter/1", "quorate-charter/7")],
    ["rules", GOOD.replace(/"version": \d/, '"version": 7')],
  ])("does not accuse a file whose %s a newer release wrote", async (_, text) => {
    await writeFile(at("newer.json"), text);
    const { code, stdout } = await quorate("evidence", "verify", at("newer.json"), at("good.json"));
    expect([code, stdout]).toEqual([2, expect.stringMatching(/NOT CHECKED: .*version 7/)]);
    expect((await quorate("evidence", "verify", at("newer.json"), at("bad.json"))).code).toBe(1);
  });

  it("does not accuse a file if the trusted charter is missing, no JSON or newer", async () => {
    expect(await under(["none.json"])).toEqual(failure(2, "none.json does not exist"));
    await writeFile(at("cut.json"), "{");
    expect(await under(["cut.json"])).toEqual(
      failure(2, "cut.json is not valid JSON at line 1, column 2"),
    );
    for (const name of ["charter.json", "cluster.json"]) {
      const text = await readFile(at(name), "utf8");
      await writeFile(at("later.json"), text.replace(/(quorate-\w+)\/1/, "$1/7"));
      expect(await under(["later.json"])).toEqual(failure(2, "version 7"));
    }
    const old = await quorate("evidence", "verify", at("good.json"), "--cluster", at("none.json"));
    expect(old).toEqual(failure(2, "none.json"));
  });

  it("judges every file and fails when one is not good, each in one line", async () => {
    await writeFile(at("huge.json"), " ".repeat(FILE_BYTES_MAX.document + 10));
    const said = Object.entries({
      "good.json": ": GOOD, PROOF",
      "bad.json": "NOT GOOD: the file is not as node-001 exported it",
      "none.json": "NOT GOOD: there is no such file",
      "huge.json": "NOT GOOD: the file is larger than",
      ".": "NOT GOOD: the file can't be read (EISDIR)",
      "charter.json":
        "NOT GOOD: the file must have the format quorate-evidence/2, but has quorate-charter/1",
    });
    const { code, stdout } = await quorate(
      "evidence",
      "verify",
      ...said.map(([name]) => at(name)),
      TRUST,
    );
    expect(code).toBe(1);
    expect(stdout.split("\n")).toEqual(said.map(([, line]) => expect.stringContaining(line)));
  });

  it("prints one JSON document with --json", async () => {
    const files = [at("good.json"), at("bad.json")];
    const { code, stdout } = await quorate("evidence", "verify", ...files, TRUST, "--json");
    expect(code).toBe(1);
    const sets = [{ epoch: 1, fingerprint: FINGERPRINT }];
    const good = { ok: true, pinned: true, id: ID, grade: "PROOF", finding: `${FINDING}.`, sets };
    const bad = { file: at("bad.json"), ok: false };
    expect(JSON.parse(stdout)).toMatchObject({ ok: false, files: [good, bad] });
  });

  it("loads no module that could reach a network", async () => {
    const hooks = `
      import { registerHooks } from "node:module";
      registerHooks({ resolve(specifier, context, next) {
        const found = next(specifier, context);
        process.stderr.write("loaded " + found.url + " by " + context.parentURL + "\\n");
        return found;
      } });`;
    await writeFile(at("hooks.mjs"), hooks);
    // From source, where each module is a file that the hook sees.
    const main = ["--conditions=@quorate/source", `${import.meta.dirname}/../../main.ts`];
    const hooked = [process.execPath, "--import", at("hooks.mjs"), ...main];
    const { code, stderr } = await runProcess([
      ...hooked,
      "evidence",
      "verify",
      at("good.json"),
      `--charter=${at("cluster.json")}`,
    ]);
    expect(code).toBe(0);
    // The start-up step of every command imports node:net only to set a default timeout.
    const isStartUp = (line: string) => /^loaded node:net by .*\/configure-node\.ts$/.test(line);
    const loaded = stderr
      .split("\n")
      .filter((line) => !isStartUp(line))
      .flatMap((line) => /^loaded (\S*) by /.exec(line)?.[1] ?? []);
    expect(loaded.some((url) => url.endsWith("/evidence-verify.ts"))).toBe(true);
    const reaching =
      /node:(?:net|http|https|tls|dgram|dns|http2)|libp2p|etcd3|\/pg\/|viem|fastify|store-|grpc/;
    expect(loaded.filter((url) => reaching.test(url))).toEqual([]);
    // Nor the clients or zod: schemas would slow the start of every command.
    expect(loaded.filter((url) => /\/packages\/api\/|\/zod\//.test(url))).toEqual([]);
  });
});

/** A server that answers requests in turn and keeps what it was asked. */
async function node(...answers: readonly (readonly [number, string])[]) {
  const asked: string[] = [];
  const url = await serve((request, response) => {
    asked.push(`${request.method} ${request.url}`);
    const [status, body] = answers[Math.min(asked.length, answers.length) - 1] ?? [500, ""];
    request.resume();
    response.writeHead(status, { "content-type": "application/json" }).end(body);
  });
  return { url, asked };
}

describe("quorate evidence export", () => {
  const exported = (url: string, ...more: string[]) =>
    quorate("evidence", "export", ID, "--node", url, ...more);

  it("writes the node's bytes and says what they prove; over another file only when forced", async () => {
    const { url } = await node([200, GOOD]);
    const out = at("out.json");
    const first = await exported(url, "--out", out);
    expect(first).toMatchObject({ code: 0, stderr: "" });
    expect(first.stdout).toContain(FINDING);
    expect(await readFile(out, "utf8")).toBe(GOOD);
    await writeFile(out, "mine");
    expect(await exported(url, "--out", out)).toEqual(failure(1, "--force"));
    expect(await readFile(out, "utf8")).toBe("mine");
    expect((await exported(url, "--out", out, "--force", "--json")).code).toBe(0);
    expect(await readFile(out, "utf8")).toBe(GOOD);
    expect((await readdir(at())).filter((name) => name.endsWith(".tmp"))).toEqual([]);
  });

  it("to stdout is the file itself", async () => {
    const { url } = await node([200, GOOD]);
    const { code, stdout, stderr } = await exported(url);
    expect({ code, stdout: `${stdout}\n` }).toEqual({ code: 0, stdout: GOOD });
    expect(stderr).toContain(FINDING);
  });

  it.each([
    ["not good", BAD, ID, "exported a file that is not good: the file is not as node-001"],
    ["another one", GOOD, ID.replace("tx-1/", "tx-2/"), `exported ${ID} instead`],
  ])("keeps nothing of a file that is %s", async (_what, body, id, said) => {
    const { url } = await node([200, body]);
    const answer = await quorate("evidence", "export", id, "--node", url, "-o", at("never.json"));
    expect(answer).toEqual(failure(1, said));
    expect(await readdir(at())).not.toContain("never.json");
  });
});

describe("quorate evidence list", () => {
  const entry = { ...input.violation, id: ID, nodeId: "node-003", grade: "PROOF", detectedAt: "t" };
  const page = (count: number, next: string | null): [number, string] => [
    200,
    JSON.stringify({ evidence: Array.from({ length: count }, () => entry), next }),
  ];

  it("follows the pages to the end, also over an empty one", async () => {
    const { url, asked } = await node(page(2, "a"), page(0, "b"), page(1, null));
    const stdout = await done("evidence", "list", "--node", url, "--json");
    expect(JSON.parse(stdout)).toMatchObject({ evidence: [{}, {}, {}], more: false });
    expect(asked.map((line) => /after=(\w)/.exec(line)?.[1])).toEqual([undefined, "a", "b"]);
  });

  it("stops at its limit and says that there may be more", async () => {
    const { url } = await node(page(2, "a"));
    const { stdout, stderr } = await quorate("evidence", "list", "--node", url, "--limit", "2");
    expect(stdout.split("\n")).toHaveLength(3);
    expect(stderr).toContain("there may be more");
  });

  it("says when there is nothing", async () => {
    const { url } = await node(page(0, null));
    expect((await quorate("evidence", "list", "--node", url)).stdout).toContain("no violation");
  });
});
