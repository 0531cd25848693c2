import { parseBytes32, type TxId, unwrap } from "@quorate/core";
import type { Attempt, SenderLease, Slot, SubmissionStore } from "@quorate/ports";
import { SimClock, txIdOf, valueOf } from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import { SubmissionSpans, withSpans } from "./submission-spans.ts";
import { TestTracer } from "../testing/test-tracer.ts";

const A = txIdOf("tx-a");
const B = txIdOf("tx-b");

function open(samples: (txId: TxId) => boolean = () => true, enabled = true) {
  const tracer = new TestTracer(enabled, samples);
  const clock = new SimClock();
  return { tracer, clock, spans: new SubmissionSpans({ tracer, clock }) };
}

const ATTEMPT = { hash: `0x${"1".repeat(64)}`, kind: "ORIGINAL" } as unknown as Attempt;
const slotOf = (...txIds: readonly TxId[]): Slot => ({
  nonce: 4n,
  state: "SIGNED",
  gasLimit: 1n,
  certified: null,
  items: txIds.map((txId) => ({ txId, value: valueOf(7) })),
  attempts: [ATTEMPT],
  included: null,
});

describe("a submission's trace", () => {
  test("goes on from the threshold, and its sends and writes belong to the claim", async () => {
    const { tracer, clock, spans } = open((id) => id === A);
    const startMs = spans.now();
    await clock.advance(5);
    spans.locked(A, startMs, "claimed");
    spans.submitted(slotOf(A, B), ATTEMPT, spans.now(), "accepted");
    spans.persisted("queue", [A, B], spans.now(), "written");
    expect(tracer.tree()).toEqual([
      "threshold > submission.lock claimed",
      "claim > submission.submit accepted",
      "claim > submission.persist written",
    ]);
    const [lock, submit] = tracer.spans;
    expect(lock).toMatchObject({ startMs, endMs: startMs + 5 });
    expect(submit?.attributes).toEqual({
      "quorate.tx_id": A,
      "quorate.outcome": "accepted",
      "quorate.step": "original",
      "quorate.nonce": "4",
      "quorate.chain_tx": ATTEMPT.hash,
      "quorate.batch": 2,
    });
  });

  test("knows only the lock that succeeded as the claim", () => {
    const { tracer, spans } = open();
    for (const outcome of ["conflict", "unknown", "claimed"] as const) spans.locked(A, 0, outcome);
    expect(tracer.spans.map((s) => s.knownAs)).toEqual([undefined, undefined, "claim"]);
  });

  test("goes on in a submitter that did not claim, and has no spans where its id is left out", () => {
    const { tracer, spans } = open((id) => id === A);
    spans.locked(B, 0, "claimed");
    spans.persisted("queue", [A, B], 0, "written");
    expect(tracer.tree()).toEqual(["claim > submission.persist written"]);
  });

  test("does not exist where tracing is off", () => {
    const { tracer, spans } = open(() => true, false);
    spans.locked(A, 0, "claimed");
    spans.submitted(slotOf(A), ATTEMPT, 0, "accepted");
    spans.persisted("queue", [A], 0, "written");
    expect([tracer.spans, spans.now()]).toEqual([[], 0]);
  });
});

describe("the writes of a submission", () => {
  const LEASE = {} as SenderLease;
  const gone = (): never => {
    throw new Error("the database is away");
  };
  /** A store that answers as it is told. */
  const storeOf = (methods: Partial<SubmissionStore>): SubmissionStore =>
    methods as SubmissionStore;

  test("are spans, in the order queue, nonce, final and confirmed", async () => {
    const { tracer, spans } = open();
    const store = withSpans(
      storeOf({
        enqueue: () => Promise.resolve([]),
        assign: () => Promise.resolve({ kind: "assigned", slot: slotOf(A) }),
        reserve: () => Promise.resolve({ kind: "window-full" }),
        markFinalized: () => Promise.resolve("fenced"),
        markConfirmed: () => Promise.resolve(),
      }),
      spans,
    );
    const items = [A, B].map((txId) => ({ txId, key: "0x", value: valueOf(7) })) as never;
    const batch = unwrap(parseBytes32(`0x${"b".repeat(64)}`));
    await store.enqueue(items, LEASE);
    await store.assign(LEASE, { batch, windowMax: 1, gasLimit: 1n, sign: gone });
    await store.reserve(LEASE, { batch, windowMax: 1, gasLimit: 1n });
    const final = { state: "FINALIZED_OK", blockNumber: 1n, items, requeuesMax: 1 } as const;
    await store.markFinalized(LEASE, 4n, final);
    await store.markConfirmed([B]);
    expect(
      tracer
        .named("submission.persist")
        .map(({ attributes: a }) => [a["quorate.step"], a["quorate.tx_id"], a["quorate.outcome"]]),
    ).toEqual([
      ["queue", A, "written"],
      ["queue", B, "written"],
      ["nonce", A, "written"],
      ["final", A, "fenced"],
      ["final", B, "fenced"],
      ["confirmed", B, "written"],
    ]);
    expect(tracer.named("submission.persist")[2]?.attributes["quorate.nonce"]).toBe("4");
  });

  test("that fail are failed spans, and their failure is the caller's as before", async () => {
    const { tracer, spans } = open();
    const store = withSpans(storeOf({ markConfirmed: async () => gone() }), spans);
    await expect(store.markConfirmed([A])).rejects.toThrow("the database is away");
    expect(tracer.named("submission.persist")).toMatchObject([
      { failed: true, attributes: { "quorate.outcome": "failed" } },
    ]);
  });
});
