import { serve } from "../../kit/serve.ts";

export type ReceivedSpan = ReturnType<typeof spanOf>;

type Attributes = readonly { key: string; value: { stringValue?: string; intValue?: number } }[];
type Exported = Record<"traceId" | "spanId" | "name" | `${"start" | "end"}TimeUnixNano`, string> & {
  readonly parentSpanId?: string;
  readonly status: { readonly code: number };
  readonly attributes: Attributes;
};

const valuesOf = (attributes: Attributes) =>
  Object.fromEntries(
    attributes.map(({ key, value }) => [key, value.stringValue ?? value.intValue]),
  );

const spanOf = (span: Exported, resource: Attributes) => ({
  ...span,
  service: String(valuesOf(resource)["service.name"]),
  instance: String(valuesOf(resource)["service.instance.id"]),
  parentSpanId: span.parentSpanId ?? null,
  startNs: BigInt(span.startTimeUnixNano),
  endNs: BigInt(span.endTimeUnixNano),
  failed: span.status.code === 2,
  attributes: valuesOf(span.attributes),
});

/** A small OTLP/HTTP collector that keeps all it is sent. */
export async function startOtlpReceiver() {
  const spans: ReceivedSpan[] = [];
  const server = await serve((body, response, { url }) => {
    if (url === "/v1/traces")
      for (const { resource, scopeSpans } of JSON.parse(body).resourceSpans)
        for (const scope of scopeSpans)
          for (const span of scope.spans) spans.push(spanOf(span, resource.attributes));
    response.writeHead(200, { "content-type": "application/json" }).end("{}");
  });
  return { ...server, spans };
}
