import type { SenderView, SubmissionDetailView } from "@quorate/api";
import { beforeEach, describe, expect, it } from "vitest";
import { failure, quorate, serve } from "../../testing/fixtures.ts";
import { SUBMITTER_STATUS } from "../../testing/test-answers.ts";

const HASH = `0x${"ab".repeat(32)}`;

const SUBMISSION: SubmissionDetailView = {
  txId: "tx-1",
  key: `0x${"cd".repeat(32)}`,
  value: "18446744073709551615",
  state: "FINALIZED",
  epoch: 1,
  decisionRevision: "42",
  nonce: "3",
  txHash: HASH,
  blockNumber: "77",
  tries: 1,
  reason: null,
  queuedAt: "2026-01-15T12:00:00.000Z",
  finalizedAt: "2026-01-15T12:13:00.000Z",
  confirmedAt: "2026-01-15T12:13:01.000Z",
  archivedAt: null,
  slots: [
    {
      nonce: "3",
      state: "FINALIZED_OK",
      gasLimit: "5440000",
      results: 200,
      included: { hash: HASH, blockNumber: "77", blockHash: `0x${"ef".repeat(32)}` },
      attempts: [
        {
          hash: `0x${"11".repeat(32)}`,
          kind: "ORIGINAL",
          maxFeePerGasWei: "3000000000",
          maxPriorityFeePerGasWei: "1000000000",
          createdAt: "2026-01-15T12:00:01.000Z",
          sentCount: 2,
        },
        {
          hash: HASH,
          kind: "BUMP",
          maxFeePerGasWei: "3375000001",
          maxPriorityFeePerGasWei: "1125000000",
          createdAt: "2026-01-15T12:01:01.000Z",
          sentCount: 0,
        },
      ],
    },
  ],
  history: [
    {
      nonce: "3",
      from: "SIGNED",
      to: "INCLUDED",
      leaderEpoch: "2",
      blockNumber: "77",
      reason: null,
      at: "2026-01-15T12:01:13.000Z",
    },
  ],
};

const SENDER: SenderView = {
  chainId: 31_337,
  address: `0x${"a1".repeat(20)}`,
  contractAddress: `0x${"c0".repeat(20)}`,
  leading: true,
  known: true,
  leaderEpoch: "2",
  nextNonce: "5",
  frozen: { reason: "the chain holds 3 results more", since: "2026-01-15T12:00:00.000Z" },
  liveNonces: ["4"],
  gaps: [],
  counts: {
    QUEUED: 1,
    CERTIFIED: 0,
    ASSIGNED: 1,
    INCLUDED: 0,
    FINALIZED: 9,
    ABORTED: 0,
    QUARANTINED: 0,
  },
  chain: { latestNonce: "4", pendingNonce: "5", finalizedBlock: "71", problem: null },
};

let url: string;
/** By method and path. One with an `error` is a refusal. */
let answers: Record<string, object>;
let asked: { readonly line: string; readonly body: unknown }[];

beforeEach(async () => {
  answers = { "GET /v1/status": SUBMITTER_STATUS };
  asked = [];
  url = await serve(async (request, response) => {
    const line = `${request.method} ${request.url}`;
    const text = Buffer.concat(await request.toArray()).toString();
    asked.push({ line, body: text === "" ? null : JSON.parse(text) });
    const body = answers[line] ?? refused("NOT_FOUND", "there is no such route", 404);
    const status = "error" in body ? Reflect.get(body, "status") : 200;
    response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
  });
});

const submissions = (line: string, ...more: string[]) =>
  quorate("submissions", ...line.split(" "), ...more, "--submitter", url);

const refused = (code: string, message: string, status: number) => ({
  status,
  error: { code, message },
});

it.each([
  ["list --state", "LOST", "QUARANTINED"],
  ["show", "a b", "transaction id"],
  ["retry tx-1 --reason", " ", "--reason"],
  ["retry", "tx-1", "--reason"],
])("%s %j is refused before it asks", async (line, last, said) => {
  expect([await submissions(line, last), asked]).toEqual([failure(2, said), []]);
});

describe("submissions list", () => {
  it("asks for the states and the page, and says where the next begins", async () => {
    answers["GET /v1/submissions?limit=2&state=QUEUED%2CASSIGNED&after=abc"] = {
      submissions: [SUBMISSION],
      next: "def",
    };
    const { code, stdout, stderr } = await submissions(
      "list --state queued,assigned --limit 2 --after abc",
    );
    expect(code).toBe(0);
    expect(stdout).toMatch(/^TRANSACTION +VALUE +STATE/);
    expect(stdout).toMatch(/^tx-1 +18446744073709551615 +FINALIZED +3 +77 +1 /m);
    expect(stderr).toBe("there are more: --after def");
  });

  it("begins with what is unfinished, and says why it does not move", async () => {
    const open = { ...SUBMISSION, txId: "tx-9", state: "QUEUED" };
    answers[
      "GET /v1/submissions?limit=2&state=QUARANTINED%2CQUEUED%2CCERTIFIED%2CASSIGNED%2CINCLUDED"
    ] = { submissions: [open], next: null };
    answers["GET /v1/submissions?limit=1&state=FINALIZED%2CABORTED"] = {
      submissions: [SUBMISSION],
      next: "def",
    };
    const checks = [{ name: "account", ok: false, detail: "it holds 0 wei" }];
    answers["GET /v1/status"] = { ...SUBMITTER_STATUS, checks };
    const { stdout, stderr } = await submissions("list", "--limit", "2");
    expect(stdout.match(/^\S+/gm)).toEqual(["TRANSACTION", "tx-9", "tx-1"]);
    expect(stderr.split("\n")).toEqual([
      "there are more: --after def --state FINALIZED,ABORTED",
      "the submitter: not ready: account: it holds 0 wei",
    ]);
  });
});

describe("submissions show", () => {
  it("shows nonces, attempts with their fees and sends, and the moves", async () => {
    answers["GET /v1/submissions/tx-1"] = SUBMISSION;
    const { code, stdout } = await submissions("show", "tx-1");
    expect(code).toBe(0);
    expect(stdout).toMatch(new RegExp(`^chain +block 77, ${HASH}$`, "m"));
    expect(stdout).toMatch(/^3 +FINALIZED_OK +200 +ORIGINAL +3\.000 gwei +1\.000 gwei +2× /m);
    // Rounded up: an offer is never shown as less than it is.
    expect(stdout).toMatch(
      /^3 +FINALIZED_OK +200 +BUMP +3\.376 gwei +1\.125 gwei +never .*\(mined\)$/m,
    );
    expect(stdout).toMatch(/SIGNED → INCLUDED +2 +77$/m);
    expect(stdout).not.toContain("archived");
  });

  it("says of an archived one that it is, and prints the document as it came", async () => {
    const archived = {
      ...SUBMISSION,
      archivedAt: "2026-02-20T00:00:00.000Z",
      slots: [],
      history: [],
    };
    answers["GET /v1/submissions/tx-1"] = archived;
    const { stdout } = await submissions("show", "tx-1");
    expect(stdout).toMatch(/^archived +2026-02-20T00:00:00\.000Z \(it was archived/m);
    expect(JSON.parse((await submissions("show", "tx-1", "--json")).stdout)).toEqual(archived);
  });
});

describe("submissions retry", () => {
  it("sends who and why, and repeats what was recorded", async () => {
    answers["POST /v1/submissions/tx-1/retry"] = {
      txId: "tx-1",
      outcome: "released",
      by: "ada",
      reason: "paid",
    };
    const { code, stdout } = await submissions("retry tx-1 --reason paid --operator ada");
    expect([code, stdout]).toEqual([0, "tx-1 is QUEUED again; recorded: by ada, because: paid"]);
    expect(asked[0]?.body).toEqual({ operator: "ada", reason: "paid" });
  });

  it.each([
    [409, "NOT_QUARANTINED"],
    [404, "TX_UNKNOWN"],
  ])("explains the refusal %d %s", async (status, name) => {
    answers["POST /v1/submissions/tx-1/retry"] = refused(name, "because of this", status);
    const stderr = `quorate: nothing was retried (${name}): because of this`;
    expect(await submissions("retry tx-1 --reason why")).toEqual({ code: 1, stdout: "", stderr });
  });
});

describe("submissions unfreeze", () => {
  const unfreeze = "unfreeze --reason compared --operator ada";
  const unfrozen = { ...SENDER, frozen: null };

  it("says why it was frozen and that nothing differs, and then resumes", async () => {
    answers["GET /v1/sender"] = SENDER;
    answers["POST /v1/sender/unfreeze"] = unfrozen;
    const { code, stdout, stderr } = await submissions(unfreeze);
    expect(code).toBe(0);
    expect(stderr).toContain("the chain holds 3 results more");
    expect(stderr).toContain("beyond that, nothing differs");
    expect(stdout).toMatch(/^frozen +no$/m);
    expect(asked.map(({ line }) => line)).toEqual(["GET /v1/sender", "POST /v1/sender/unfreeze"]);
  });

  it("names what the chain has lost, which is sent again without a further flag", async () => {
    const reopened = { nonces: 1, results: 3, txIds: ["tx-1", "tx-2"] };
    answers["GET /v1/sender"] = { ...SENDER, reopened };
    answers["POST /v1/sender/unfreeze"] = { ...unfrozen, reopened };
    const { code, stdout, stderr } = await submissions(unfreeze);
    expect(code).toBe(0);
    expect(stderr).toContain("sent again once unfrozen: nonces: 1, results: 3 (tx-1, tx-2, …)");
    expect(stdout).toMatch(/^lost by the chain +nonces: 1/m);
  });

  it.each([
    ["lost nonces that are not reopened", { finalNonce: SENDER.chain.latestNonce }, "as final"],
    ["unknown transactions", { chain: { ...SENDER.chain, pendingNonce: "7" } }, "2 transactions"],
    ["gaps", { gaps: ["4"] }, "nonces 4"],
    ["quarantined ones", { counts: { ...SENDER.counts, QUARANTINED: 3 } }, "3 submissions"],
    [
      "a chain that does not answer",
      { chain: { latestNonce: null, pendingNonce: null, finalizedBlock: null, problem: "away" } },
      "could not be asked",
    ],
  ])("leaves it frozen with %s, unless the difference is accepted", async (_what, over, said) => {
    answers["GET /v1/sender"] = { ...SENDER, ...over };
    answers["POST /v1/sender/unfreeze"] = unfrozen;
    expect(await submissions(unfreeze)).toEqual(failure(1, said));
    expect(asked.map(({ line }) => line)).toEqual(["GET /v1/sender"]);
    expect((await submissions(unfreeze, "--accept-differences")).code).toBe(0);
    expect(asked.at(-1)?.line).toBe("POST /v1/sender/unfreeze");
  });

  it("does nothing where nothing is frozen", async () => {
    answers["GET /v1/sender"] = unfrozen;
    const { code, stdout } = await submissions(unfreeze);
    expect([code, asked.length]).toEqual([0, 1]);
    expect(stdout).toContain("is not frozen");
  });
});

describe("submissions freeze", () => {
  it("shows the sender as it is now", async () => {
    answers["POST /v1/sender/freeze"] = SENDER;
    const { code, stdout } = await submissions("freeze", "--reason", "the key may be known");
    expect(code).toBe(0);
    expect(stdout).toMatch(/^frozen +since 2026-01-15T12:00:00\.000Z: the chain/m);
    expect(stdout).toMatch(/^next nonce +5$/m);
  });
});

describe("whoever does not answer as a submitter", () => {
  it("is named, with the flag that names another", async () => {
    const gone = await quorate("submissions", "list", "--submitter", "http://127.0.0.1:9");
    expect(gone).toEqual(failure(1, "no submitter answers at http://127.0.0.1:9"));
    expect(gone.stderr).toContain("QUORATE_SUBMITTER");
  });

  it("is not taken for one: a node, or a submitter without these routes", async () => {
    expect((await submissions("list")).stderr).toContain("is not a Quorate submitter");
    answers["GET /v1/sender"] = { hello: "world" };
    const { stderr } = await submissions("unfreeze", "--reason", "x");
    expect(stderr).toContain("is not a Quorate submitter");
  });
});
