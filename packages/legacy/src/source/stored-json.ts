import { isRecord, ok, parseJson } from "@quorate/core";

// Lenient readers for stored JSON. Any writer of a store may have left junk there, which reads as
// empty.

export type Fields = Readonly<Record<string, unknown>>;

export const asFields = (value: unknown): Fields => (isRecord(value) ? value : {});

export const bytesIn = (base64: unknown): Buffer =>
  Buffer.from(typeof base64 === "string" ? base64 : "", "base64");

export function fieldsIn(text: string | null | undefined): Fields {
  const json = parseJson(text ?? "", "it", ok);
  return json.ok ? asFields(json.value) : {};
}
