import { createHash } from "node:crypto";
import { SPAN_NAMES } from "@quorate/core/ports";
import { traceShareOf } from "@quorate/platform/telemetry";
import { txIdOf } from "@quorate/testkit";
import type { ReceivedSpan } from "./otlp-receiver.ts";

export const RATIO = 0.5;
/** The first ids that the ratio takes, or leaves out. */
export function idsOf(prefix: string, count: number, traced: boolean): readonly string[] {
  const ids: string[] = [];
  for (let i = 1; ids.length < count; i++)
    if (traceShareOf(txIdOf(`${prefix}-${i}`)) < RATIO === traced) ids.push(`${prefix}-${i}`);
  return ids;
}

/** A transaction's trace in the cluster `traced`, found as an operator finds it. */
export function traceIn(spans: readonly ReceivedSpan[], txId: string): readonly ReceivedSpan[] {
  const traceId = createHash("sha256").update(`traced/${txId}`).digest("hex").slice(0, 32);
  return spans.filter((span) => span.traceId === traceId);
}

export function parentOf(
  trace: readonly ReceivedSpan[],
  span: ReceivedSpan,
): ReceivedSpan | undefined {
  return trace.find(({ spanId }) => spanId === span.parentSpanId);
}

export const isWhole = (trace: readonly ReceivedSpan[]): boolean =>
  SPAN_NAMES.every((name) => trace.some((span) => span.name === name)) &&
  trace.some((span) => span.attributes["quorate.step"] === "confirmed");

export const PARENTS: Readonly<Record<string, readonly string[]>> = {
  "vote.receive": ["", "vote.receive"],
  "vote.validate": ["vote.receive"],
  "vote.store": ["vote.validate"],
  "vote.count": ["vote.store"],
  "threshold.check": ["vote.store"],
  "byzantine.check": ["vote.store"],
  "vote.aggregate": ["vote.store"],
  "submission.lock": ["threshold.check"],
  "submission.submit": ["submission.lock"],
  "submission.persist": ["submission.lock"],
};
