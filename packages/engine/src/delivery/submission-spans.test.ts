import { parseBytes32, type TxId, unwrap } from "@quorate/core";
import type {
  Attempt,
  SenderLease,
  Slot,
  SpanAttributes,
  SubmissionStore,
} from "@quorate/core/ports";
import { SimClock } from "@quorate/testkit";
import { beforeEach, describe, expect, test } from "vitest";
import { SEVEN, tx } from "../testing/fixtures.ts";
import { TestTracer } from "../testing/test-tracer.ts";
import { SubmissionSpans, withSpans } from "./submission-spans.ts";

const A = tx("tx-a");
const B = tx("tx-b");

let tracer: TestTracer;
let clock: SimClock;
let spans: SubmissionSpans;

beforeEach(() => {
  [tracer, clock] = [new TestTracer(), new SimClock()];
  spans = new SubmissionSpans({ tracer, clock });
});

const ATTEMPT = { hash: `0x${"1".repeat(64)}`, kind: "ORIGINAL" } as unknown as Attempt;
const slotOf = (...txIds: readonly TxId[]): Slot => ({
  nonce: 4n,
  state: "SIGNED",
  gasLimit: 1n,
  certified: null,
  items: txIds.map((txId) => ({ txId, value: SEVEN })),
  attempts: [ATTEMPT],
  included: null,
});

describe("a submission's trace", () => {
  test("goes on from the threshold, and its sends and writes belong to the claim", async () => {
    tracer.samples = (id) => id === A;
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
    for (const outcome of ["conflict", "unknown", "claimed"] as const) spans.locked(A, 0, outcome);
    expect(tracer.spans.map((s) => s.knownAs)).toEqual([undefined, undefined, "claim"]);
  });

  test("goes on in a submitter that did not claim, and has no spans where its id is left out", () => {
    tracer.samples = (id) => id === A;
    spans.locked(B, 0, "claimed");
    spans.persisted("queue", [A, B], 0, "written");
    expect(tracer.tree()).toEqual(["claim > submission.persist written"]);
  });
});

describe("the writes of a submission", () => {
  const LEASE = {} as SenderLease;
  const gone = (): never => expect.fail("the database is away");
  /** A store that answers as it is told. */
  const storeOf = (methods: Partial<SubmissionStore>): SubmissionStore =>
    methods as SubmissionStore;

  test("are spans, in the order queue, nonce, final and confirmed", async () => {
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
    const items = [A, B].map((txId) => ({ txId, key: "0x", value: SEVEN })) as never;
    const batch = unwrap(parseBytes32(`0x${"b".repeat(64)}`));
    await store.enqueue(items, LEASE);
    await store.assign(LEASE, { batch, windowMax: 1, gasLimit: 1n, sign: gone });
    await store.reserve(LEASE, { batch, windowMax: 1, gasLimit: 1n });
    const final = { state: "FINALIZED_OK", blockNumber: 1n, items, requeuesMax: 1 } as const;
    await store.markFinalized(LEASE, 4n, final);
    await store.markConfirmed([B]);
    const said = (key: keyof SpanAttributes) =>
      tracer.spans.map(({ attributes }) => attributes[key]).join(" ");
    expect(said("quorate.step")).toBe("queue queue nonce final final confirmed");
    expect(said("quorate.tx_id")).toBe("tx-a tx-b tx-a tx-a tx-b tx-b");
    expect(said("quorate.outcome")).toBe("written written written fenced fenced written");
    expect(tracer.named("submission.persist")[2]?.attributes["quorate.nonce"]).toBe("4");
  });

  test("that fail are failed spans, and their failure is the caller's as before", async () => {
    const store = withSpans(storeOf({ markConfirmed: async () => gone() }), spans);
    await expect(store.markConfirmed([A])).rejects.toThrow("the database is away");
    expect(tracer.outcomes("submission.persist")).toEqual(["failed failed"]);
  });
});
