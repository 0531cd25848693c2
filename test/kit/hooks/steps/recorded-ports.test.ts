import { appendFileSync, copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { certificateIdOf, parseEvmAddress, unwrap } from "@quorate/core";
import type { SubmissionStore } from "@quorate/core/ports";
import { overriding } from "@quorate/engine";
import {
  createMemorySubmissionStore,
  deliveryOf,
  testCluster,
  txIdOf,
  valueOf,
} from "@quorate/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import { findStepFiles, readCalls } from "../../../models/trace/lib/recording.ts";
import { recordedSubmissions } from "./recorded-ports.ts";
import { StepFile } from "./step-file.ts";

const SENDER = { chainId: 1, address: unwrap(parseEvmAddress(`0x${"11".repeat(20)}`)) };

function recording(methods: Partial<SubmissionStore> = {}, sizeBytesMax?: number) {
  const directory = mkdtempSync(join(tmpdir(), "quorate-steps-"));
  const who = { program: "submitter", name: "a", clusterId: "demo" } as const;
  const log = new StepFile(join(directory, "deep"), who, sizeBytesMax);
  onTestFinished(() => {
    log.close();
    rmSync(directory, { recursive: true });
  });
  const bare = overriding<SubmissionStore>(
    createMemorySubmissionStore({ nowMs: () => 0 }),
    methods,
  );
  const read = () => readCalls(findStepFiles([directory]));
  return { store: recordedSubmissions(bare, log), read, file: findStepFiles([directory])[0]! };
}

test("a step is on record before its call, and a call that fails gets no outcome", async () => {
  const lost = new Error("no answer");
  let before: unknown;
  const { store, read } = recording({
    becomeLeader: () => {
      before = read();
      return Promise.reject(lost);
    },
  });
  await expect(store.becomeLeader(SENDER, 3n)).rejects.toBe(lost);
  expect(before).toMatchObject([{ op: "becomeLeader", outcome: "unknown", endedAt: null }]);
  expect(read()).toEqual(before);
});

test("a call that changes nothing is not recorded, and goes through unchanged", async () => {
  const { store, read } = recording();
  expect(await store.peekQueued(SENDER, 5)).toEqual([]);
  expect(await store.enqueue([], SENDER)).toEqual([]);
  expect(read()).toEqual([]);
});

test("what is signed inside a call is on record even without a reply", async () => {
  const signed = {
    hash: "0x33",
    raw: Uint8Array.of(1),
    maxFeePerGasWei: 1n,
    maxPriorityFeePerGasWei: 1n,
  } as const;
  const { store, read } = recording({
    assign: (_, { sign }) => sign(4n).then(() => Promise.reject(new Error("no answer"))),
  });
  const lease = await store.becomeLeader(SENDER, 0n);
  const cluster = testCluster({ trustees: 1, threshold: 1 });
  const item = { txId: txIdOf("tx"), value: valueOf(7) };
  const domain = { chainId: SENDER.chainId, contract: SENDER.address };
  const batch = certificateIdOf(deliveryOf(cluster, [item], domain).certificate);
  const request = { batch, windowMax: 1, gasLimit: 1n, sign: () => Promise.resolve(signed) };
  await expect(store.assign(lease, request)).rejects.toThrow("no answer");
  expect(read()).toMatchObject([
    { op: "becomeLeader", outcome: "done", lease: 1 },
    { op: "assign", outcome: "unknown", batch, nonce: 4, attempts: [{ hash: "0x33" }] },
  ]);
});

test("a record that can't be written ends and says so once, and the process goes on", async () => {
  const said = vi.spyOn(console, "error").mockImplementation(() => {});
  onTestFinished(() => said.mockRestore());
  const { store, read } = recording({}, 600);
  for (let i = 0; i < 20; i++) await store.becomeLeader(SENDER, 0n);
  expect(said).toHaveBeenCalledOnce();
  expect(read().length).toBeLessThan(20);
});

test("a torn last line is what a kill leaves, and everything before it counts", async () => {
  const { store, read, file } = recording();
  await store.becomeLeader(SENDER, 0n);
  appendFileSync(file, '{"call":1,"op":"se');
  expect(read()).toHaveLength(1);
  copyFileSync(file, `${file}.ndjson`);
  expect(read).toThrow("another file records the same run");
});

test.each([
  ["a torn line with more after it", '{"call":1,"op\n{}\n'],
  ["an end of what never began", '{"call":1,"endedAt":1}\n'],
  ["a second end", '{"call":0,"endedAt":1}\n'],
  ["a second begin", '{"call":0,"op":"send"}\n'],
])("%s is no record, and the line is named", async (_, text) => {
  const { store, read, file } = recording();
  await store.becomeLeader(SENDER, 0n);
  appendFileSync(file, text);
  expect(read).toThrow(`${file}:4: `);
});
