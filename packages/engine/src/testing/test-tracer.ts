import type { TxId } from "@quorate/core";
import type { KnownSpan, SpanAttributes, SpanName, Tracer } from "@quorate/core/ports";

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
  enabled = true;
  samples: (txId: TxId) => boolean = () => true;

  start: Tracer["start"] = (name, { parent: given, knownAs, startMs, attributes }) => {
    const isKnown = given === null || typeof given === "string";
    const parent = isKnown ? given : (this.spans[Number(given.id)]?.name ?? null);
    const span = { name, parent, knownAs, startMs, endMs: null, failed: false, attributes };
    return {
      id: String(this.spans.push(span) - 1),
      end: (endMs, more = {}, failed = false) => {
        if (span.endMs !== null) throw new Error(`${name} ended twice`);
        Object.assign(span, { endMs, failed, attributes: { ...attributes, ...more } });
      },
    };
  };

  named(name: SpanName): readonly TestSpan[] {
    return this.spans.filter((span) => span.name === name);
  }

  outcomes(name: SpanName): readonly string[] {
    return this.named(name).map(
      ({ attributes, failed }) => `${attributes["quorate.outcome"]}${failed ? " failed" : ""}`,
    );
  }

  /** Names and parents' names, as a person would draw them. */
  tree(): readonly string[] {
    return this.spans.map(({ name, parent, attributes }) =>
      `${parent ?? "-"} > ${name} ${attributes["quorate.outcome"] ?? ""}`.trim(),
    );
  }
}
