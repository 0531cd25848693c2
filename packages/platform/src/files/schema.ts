import { err, ok, parseEvmAddress, type Result } from "@quorate/core";
import { z } from "zod";
import { showKey } from "./json.ts";
import { respellTime } from "./respell.ts";

/** A string schema that runs one of core's parsers, and yields its branded type. */
export function parsed<T>(parse: (input: unknown) => Result<T, { readonly message: string }>) {
  return z.string().transform((text, context): T => {
    const result = parse(text);
    if (result.ok) return result.value;
    // Don't quote the given value, because a secret may have been put in the wrong place.
    const message = result.error.message.replace(/, but got .*$/s, "");
    context.addIssue({ code: "custom", message });
    return z.NEVER;
  });
}

/** Hexadecimal digits in either case, which some tools change. */
export const hex = z.string().toLowerCase();
export const evmAddress = hex.pipe(parsed(parseEvmAddress));
export const publicKey = hex.regex(/^[0-9a-f]{64}$/, "is not 64 hexadecimal digits");

/** Yields the time as `toISOString` writes it. */
export const time = z
  .string()
  .overwrite(respellTime)
  .refine(
    (text) => new Date(text).toJSON() === text,
    "is not a time like 2030-01-31T12:00:00.000Z",
  );

const EXPECTED: Readonly<Record<string, string>> = {
  string: "text",
  number: "a number",
  boolean: "true or false",
  array: "a list",
  object: "an object",
};

/**
 * Validates the JSON of a file. The error gives the first mistake and its place, and never quotes a
 * value.
 * @param at names the file in the error
 */
export function readWith<Schema extends z.ZodType>(
  schema: Schema,
  json: unknown,
  at: string,
): Result<z.output<Schema>, string> {
  const read = schema.safeParse(json, {
    jitless: true,
    reportInput: true,
    error: (issue) =>
      issue.code === "invalid_type" ? `is not ${EXPECTED[issue.expected] ?? issue.expected}` : null,
  });
  if (read.success) return ok(read.data);
  // A misspelt key is both unknown and missing. The unknown one is what the user sees in the file.
  const { issues } = read.error;
  const issue = issues.find(({ code }) => code === "unrecognized_keys") ?? issues[0];
  return err(issue === undefined ? `${at} is not valid` : describe(issue, at));
}

function describe(issue: z.core.$ZodIssue, at: string): string {
  const path = [at, ...issue.path.map(String)];
  const place = path.join(".");
  if (issue.code === "unrecognized_keys")
    return `${place} has the unknown key ${showKey(issue.keys[0] ?? "")}`;
  if (issue.input === undefined)
    return `${path.slice(0, -1).join(".")} lacks the key "${path.at(-1)}"`;
  // A schema's message continues the sentence. That of a parser is a sentence of its own.
  return `${place}${/^(?:is|has) /.test(issue.message) ? "" : ":"} ${issue.message}`;
}
