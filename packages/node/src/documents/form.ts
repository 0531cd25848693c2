import { type ListType, parseListTypes, unwrap } from "@quorate/core";
import type { DocumentForm } from "@quorate/platform/journals";

export const listForm = (types: readonly ListType[]): DocumentForm => `list(${types.join(",")})`;

export const isHashForm = (form: string): form is "sha256" | "keccak256" =>
  form === "sha256" || form === "keccak256";

/** Reads a form that a peer names. Each form has one spelling. */
export function parseForm(text: string): DocumentForm | null {
  if (isHashForm(text)) return text;
  const types = parseListTypes(text.slice("list(".length, -1));
  return types.ok && listForm(types.value) === text ? listForm(types.value) : null;
}

/** A list's types, or null for a document. */
export function typesOf(form: DocumentForm): readonly ListType[] | null {
  if (isHashForm(form)) return null;
  return unwrap(parseListTypes(form.slice("list(".length, -1)));
}

export function describeForm(form: DocumentForm): string {
  const types = typesOf(form);
  return types === null ? `a document, by its ${form}` : `a list of ${types.join(",")}`;
}
