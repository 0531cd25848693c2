import type { TxId } from "@quorate/core";
import type { KnownSpan, SpanAttributes, SpanName, Tracer } from "@quorate/ports";

export interface TestSpan {
  readonly name: SpanName;
  /** The name of a span of this process, a known span, or null. */
  readonly parent: SpanName | KnownSpan | null;
  readonly knownAs: KnownSpan | undefined;
  readonly startMs: number;
  endMs: number | null;
  failed: boolean;
  attributes: SpanAttributes;
}

/** A tracer that keeps what it is told, in the order of starts. */
export class TestTracer implements Tracer {
  readonly spans: TestSpan[] = [];
  readonly enabled: boolean;
  samples: (txId: TxId) => boolean;

  constructor(enabled = true, samples: (txId: TxId) => boolean = () => true) {
    this.enabled = enabled;
    this.samples = samples;
  }

  start: Tracer["start"] = (name, { parent, knownAs, startMs, attributes }) => {
    const span: TestSpan = {
      name,
      parent:
        parent === null || typeof parent === "string"
          ? parent
          : (this.spans[Number(parent.id)]?.name ?? null),
      knownAs,
      startMs,
      endMs: null,
      failed: false,
      attributes,
    };
    const id = String(this.spans.push(span) - 1);
    return {
      id,
      end: (endMs, more = {}, failed = false) => {
        if (span.endMs !== null) throw new Error(`${name} ended twice`);
        span.endMs = endMs;
        span.failed = failed;
        span.attributes = { ...span.attributes, ...more };
      },
    };
  };

  named(name: SpanName): readonly TestSpan[] {
    return this.spans.filter((span) => span.name === name);
  }

  /** Names and parents' names, as a person would draw them. */
  tree(): readonly string[] {
    return this.spans.map(({ name, parent, attributes }) =>
      `${parent ?? "-"} > ${name} ${attributes["quorate.outcome"] ?? ""}`.trim(),
    );
  }
}
