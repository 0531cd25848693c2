import { readdir, readFile, writeFile } from "node:fs/promises";
import {
  charterToJson,
  DEFAULT_RULES,
  doubleVotingEvidence,
  emptySnapshot,
  hash,
  LIMITS,
  makeCharter,
  makeEvidenceFile,
  onlySet,
  parseBytes32,
  parseClusterId,
  parseEpoch,
  parseEvidenceId,
  parseEvmAddress,
  parseNodeId,
  parseTxId,
  parseValue,
  peerIdOf,
  signFrame,
  unwrap,
  utf8,
  type VerifiedVote,
  verifyFrame,
} from "@quorate/core";
import { createEd25519, createVoteSigner } from "@quorate/crypto-sodium";
import { beforeAll, describe, expect, it } from "vitest";
import { QUORATE, quorate, runProcess, serve, useScratch } from "../../testing/fixtures.ts";

const ed25519 = createEd25519();
const verify = ed25519.verify.bind(ed25519);
const signers = [1, 2, 3].map((n) => createVoteSigner(hash(utf8(`signer ${n}`))));
const [exporter, , offender] = signers as [(typeof signers)[0], unknown, (typeof signers)[0]];
const set = unwrap(
  makeCharter({
    clusterId: unwrap(parseClusterId("cli-test")),
    chainId: 1,
    epoch: unwrap(parseEpoch(1)),
    previous: unwrap(parseBytes32(`0x${"5e".repeat(32)}`)),
    rules: DEFAULT_RULES,
    validUntilSeconds: 0,
    threshold: 2,
    trustees: signers.map(({ publicKey }, i) => ({
      nodeId: unwrap(parseNodeId(`trustee-${i + 1}`)),
      peerId: peerIdOf(publicKey),
      publicKey,
      evmAddress: unwrap(parseEvmAddress(`0x${`0${i + 1}`.repeat(20)}`)),
    })),
  }),
);
const txId = unwrap(parseTxId("tx-1"));

function voteFor(value: bigint): VerifiedVote {
  const vote = {
    charter: set.fingerprint,
    epoch: set.epoch,
    txId,
    value: unwrap(parseValue(value)),
    nodeId: unwrap(parseNodeId("trustee-3")),
    issuedAtMs: 1_700_000_000_000,
  };
  const [signed] = unwrap(
    verifyFrame(
      signFrame([vote], (bytes) => offender.sign(bytes)),
      set,
      verify,
    ),
  );
  if (signed === undefined) throw new Error("one vote in, one vote out");
  return signed;
}

const ID = `tx-1/${peerIdOf(offender.publicKey)}/DOUBLE_VOTING`;
const GOOD = unwrap(
  makeEvidenceFile(
    {
      violation: {
        ...unwrap(parseEvidenceId(ID)),
        evidence: doubleVotingEvidence(voteFor(1n), voteFor(2n)),
        detectedAtMs: 1_700_000_001_000,
      },
      clusterId: set.clusterId,
      sets: onlySet(set),
      tally: { snapshot: emptySnapshot(txId), revision: 1n },
      exporter: peerIdOf(exporter.publicKey),
      exportedAtMs: 1_700_000_002_000,
    },
    (bytes) => exporter.sign(bytes),
    verify,
  ),
);
const BAD = GOOD.replace("trustee-3 signed two", "trustee-2 signed two");
const FINDING = "trustee-3 signed two votes for tx-1 in epoch 1: 1 and 2";
const FINGERPRINT = set.fingerprint;

const at = useScratch();

beforeAll(async () => {
  await writeFile(at("good.json"), GOOD);
  await writeFile(at("bad.json"), BAD);
  const charter = charterToJson({ charter: set, signatures: [] });
  await writeFile(at("charter.json"), JSON.stringify(charter));
  await writeFile(at("other.json"), JSON.stringify({ ...charter, threshold: 3 }));
});

describe("quorate evidence verify", () => {
  it("says in one sentence what is proven, and under which charter", async () => {
    expect(await quorate("evidence", "verify", at("good.json"))).toEqual({
      code: 0,
      stdout: `${at("good.json")}: GOOD, PROOF: ${FINDING}; provided that the charter is real: that of epoch 1 has the fingerprint ${FINGERPRINT}.`,
      stderr: "",
    });
  });

  it.each([
    ["its fingerprint", () => FINGERPRINT],
    ["its file", () => at("charter.json")],
  ])("holds without a proviso under the charter named by %s", async (_how, named) => {
    const argv = ["evidence", "verify", at("good.json"), "--charter", named()];
    const { code, stdout } = await quorate(...argv);
    expect({ code, stdout }).toEqual({
      code: 0,
      stdout: `${at("good.json")}: GOOD, PROOF: ${FINDING}; under the charter of epoch 1, which you named.`,
    });
  });

  it.each([
    ["its fingerprint", () => `0x${"0".repeat(64)}`],
    ["its file", () => at("other.json")],
  ])("is not good under another charter than the one named by %s", async (_how, named) => {
    const argv = ["evidence", "verify", at("good.json"), "--charter", named()];
    const { code, stdout } = await quorate(...argv);
    expect(code).toBe(1);
    expect(stdout).toContain(`NOT GOOD: its charter of epoch 1 has the fingerprint ${FINGERPRINT}`);
  });

  it("any of several named charters will do", async () => {
    const flags = ["--charter", `0x${"0".repeat(64)}`, "--charter", FINGERPRINT];
    expect((await quorate("evidence", "verify", at("good.json"), ...flags)).code).toBe(0);
  });

  it("judges every file and fails when one is not good, each in one line", async () => {
    await writeFile(at("huge.json"), " ".repeat(LIMITS.evidenceFileBytesMax + 10));
    const files = ["good.json", "bad.json", "none.json", "huge.json", ".", "charter.json"].map(
      (name) => at(name),
    );
    const { code, stdout } = await quorate("evidence", "verify", ...files);
    expect(code).toBe(1);
    const lines = stdout.split("\n");
    expect(lines).toHaveLength(files.length);
    expect(lines[0]).toContain("GOOD, PROOF");
    for (const [i, said] of [
      [1, "NOT GOOD: the file is not as trustee-1 exported it"],
      [2, "NOT GOOD: there is no such file"],
      [3, "NOT GOOD: the file is larger than"],
      [4, "NOT GOOD: it can't be read"],
      [5, "NOT GOOD: the file must have the keys"],
    ] as const)
      expect(lines[i]).toContain(said);
  });

  it("prints one JSON document with --json", async () => {
    const files = [at("good.json"), at("bad.json")];
    const { code, stdout } = await quorate("evidence", "verify", ...files, "--json");
    expect(code).toBe(1);
    expect(JSON.parse(stdout)).toMatchObject({
      ok: false,
      files: [
        {
          ok: true,
          pinned: false,
          id: ID,
          grade: "PROOF",
          finding: `${FINDING}.`,
          sets: [{ epoch: 1, fingerprint: FINGERPRINT }],
        },
        { file: at("bad.json"), ok: false },
      ],
    });
  });

  it("loads no module that could reach a network", async () => {
    const hooks = `
      import { registerHooks } from "node:module";
      registerHooks({ resolve(specifier, context, next) {
        const found = next(specifier, context);
        process.stderr.write("loaded " + found.url + "\\n");
        return found;
      } });`;
    await writeFile(at("hooks.mjs"), hooks);
    const hooked = QUORATE.toSpliced(1, 0, "--import", at("hooks.mjs"));
    const { code, stderr } = await runProcess([...hooked, "evidence", "verify", at("good.json")]);
    expect(code).toBe(0);
    const loaded = stderr.split("\n").flatMap((line) => /^loaded (.*)$/.exec(line)?.[1] ?? []);
    expect(loaded.some((url) => url.endsWith("/evidence-verify.ts"))).toBe(true);
    const reaching =
      /node:(?:net|http|https|tls|dgram|dns|http2)|libp2p|etcd3|\/pg\/|viem|fastify|store-|grpc/;
    expect(loaded.filter((url) => reaching.test(url))).toEqual([]);
    // Nor the clients: their schemas would slow the start of every command.
    expect(loaded.filter((url) => /\/packages\/api\//.test(url))).toEqual([]);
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
    const second = await exported(url, "--out", out);
    expect(second).toMatchObject({ code: 1, stdout: "" });
    expect(second.stderr).toContain("--force");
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
    ["not good", BAD, ID, "exported a file that is not good: the file is not as trustee-1"],
    ["another one", GOOD, ID.replace("tx-1/", "tx-2/"), `exported ${ID} instead`],
  ])("keeps nothing of a file that is %s", async (_what, body, id, said) => {
    const { url } = await node([200, body]);
    const answer = await quorate("evidence", "export", id, "--node", url, "-o", at("never.json"));
    expect(answer).toMatchObject({ code: 1, stdout: "" });
    expect(answer.stderr).toContain(said);
    expect(await readdir(at())).not.toContain("never.json");
  });
});

describe("quorate evidence list", () => {
  const entry = {
    id: ID,
    txId: "tx-1",
    peerId: "p",
    nodeId: "trustee-3",
    type: "DOUBLE_VOTING",
    grade: "PROOF",
    detectedAt: "t",
  };
  const page = (count: number, next: string | null): [number, string] => [
    200,
    JSON.stringify({ evidence: Array.from({ length: count }, () => entry), next }),
  ];

  it("follows the pages to the end, also over an empty one", async () => {
    const { url, asked } = await node(page(2, "a"), page(0, "b"), page(1, null));
    const { code, stdout } = await quorate("evidence", "list", "--node", url, "--json");
    expect(code).toBe(0);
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

describe("wrong usage", () => {
  it.each([
    [["evidence", "verify"], "missing required argument 'file'"],
    [["evidence", "show", "tx-1"], "TX/PEER/TYPE"],
    [["evidence", "export", "a/b/c"], "TX/PEER/TYPE"],
    [["evidence", "list", "--tx", "a/b"], "transaction id must be"],
    [["evidence", "list", "--limit", "0"], "from 1 to"],
  ])("%j: exit code 2, said on stderr only", async (argv, said) => {
    const { code, stdout, stderr } = await quorate(...argv);
    expect({ code, stdout }).toEqual({ code: 2, stdout: "" });
    expect(stderr).toContain(said);
  });
});
