import { isoTime, isRecord } from "@quorate/core";

type JsonOf<T> = T extends bigint
  ? string
  : T extends string | number | boolean | null
    ? T
    : T extends readonly (infer Item)[]
      ? readonly JsonOf<Item>[]
      : { [Key in keyof T as Key extends `${infer Name}Ms` ? Name : Key]: FieldOf<T[Key], Key> };
type FieldOf<T, Key> = Key extends `${string}Ms` ? Exclude<T, number> | string : JsonOf<T>;

/**
 * Converts a store's row to the API's form: a bigint becomes decimal text, and a time field `xMs`
 * becomes the ISO text `x`.
 */
export function jsonOf<T>(row: T): JsonOf<T>;
export function jsonOf(row: unknown): unknown {
  if (typeof row === "bigint") return row.toString();
  if (Array.isArray(row)) return row.map(jsonOf);
  if (!isRecord(row)) return row;
  const fields = Object.entries(row).map(([name, value]) =>
    name.endsWith("Ms")
      ? [name.slice(0, -2), typeof value === "number" ? isoTime(value) : value]
      : [name, jsonOf(value)],
  );
  return Object.fromEntries(fields);
}
