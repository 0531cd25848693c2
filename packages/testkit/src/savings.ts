import { isRecord } from "@quorate/core";

type Savings = Readonly<Record<string, (text: string) => string | Uint8Array>>;

/** Ways in which editors and shells save a file again without changing its meaning. */
export const TEXT_SAVINGS: Savings = {
  "byte order mark": (text) => `\uFEFF${text}`,
  "UTF-16": (text) => Buffer.from(`\uFEFF${text}`, "utf16le"),
  "UTF-16, big-endian": (text) => Buffer.from(`\uFEFF${text}`, "utf16le").swap16(),
  CRLF: (text) => text.replaceAll("\n", "\r\n"),
  "no final line end": (text) => text.trimEnd(),
  "blank lines at the end": (text) => `${text} \n\n`,
  "upper-case hex": (text) =>
    text.replace(/(?<=^|"|0x)[\da-f]{40,}(?="|$)/gm, (digits) => digits.toUpperCase()),
};

export const JSON_SAVINGS: Savings = {
  ...TEXT_SAVINGS,
  minified: (text) => JSON.stringify(JSON.parse(text)),
  tabs: (text) => JSON.stringify(JSON.parse(text), null, "\t"),
  "times with an offset": (text) => text.replace(/(?<="\d{4}-[\d.:T-]+)Z"/g, '0000+00:00"'),
  "escaped slashes": (text) => text.replaceAll("/", "\\/"),
  "reversed keys": (text) =>
    JSON.stringify(JSON.parse(text), (_key, value: unknown) =>
      isRecord(value) ? Object.fromEntries(Object.entries(value).reverse()) : value,
    ),
};
