import type { DocumentView } from "@quorate/api";
import { formatValueHex, type QuestionName, type Value } from "@quorate/core";
import type { DocumentFacts, DocumentForm, DocumentKey } from "@quorate/platform/journals";
import { isHashForm, typesOf } from "./form.ts";

export const valueJson = (value: Value): Pick<DocumentView, "value" | "valueHex"> => ({
  value: value.toString(),
  valueHex: formatValueHex(value),
});

export function formJson(form: DocumentForm): Pick<DocumentView, "kind" | "algorithm" | "types"> {
  return isHashForm(form)
    ? { kind: "document", algorithm: form, types: null }
    : { kind: "list", algorithm: null, types: typesOf(form) };
}

export function documentJson(
  name: QuestionName,
  { value, form, content, list }: DocumentKey & DocumentFacts,
): DocumentView {
  const sizes = { bytes: content.bytes, rows: list?.rows ?? null, totals: list?.totals ?? null };
  return { name, ...valueJson(value), ...formJson(form), ...sizes };
}
