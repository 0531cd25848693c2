import { parse, type ValueNode } from "@humanwhocodes/momoa";
import { err, isRecord, ok, type Result } from "@quorate/core";
import { FILE_BYTES_MAX, JSON_VALUES_MAX } from "./limits.ts";
import { type FileProblem, placeOf, readText } from "./read-file.ts";

/** Reads a JSON file that a person may have saved. */
export function readJson(path: string): Result<unknown, FileProblem> {
  return readJsonWith(path, parseSavedJson);
}

/** Reads a JSON file that may have travelled in the body of a mail. */
export function readMailedJson(path: string): Result<unknown, FileProblem> {
  return readJsonWith(path, parseMailedJson);
}

/** Mail programs indent with no-break spaces. Only for formats whose values can't contain one. */
export function parseMailedJson(text: string): Result<unknown, string> {
  return parseSavedJson(text.replaceAll("\u00a0", " "));
}

function readJsonWith(path: string, parser: typeof parseSavedJson): Result<unknown, FileProblem> {
  const text = readText(path, { bytesMax: FILE_BYTES_MAX.document });
  if (!text.ok) return text;
  const json = parser(text.value);
  return json.ok ? json : err({ kind: "malformed", why: json.error });
}

/**
 * Parses JSON, and rejects duplicate keys. The error completes a sentence that begins with the
 * file's name. It is never the parser's own message, which may quote a password.
 */
export function parseSavedJson(text: string): Result<unknown, string> {
  if (text.trim() === "") return err("is empty");
  const undecoded = text.indexOf("\uFFFD");
  if (undecoded !== -1)
    return err(`has an unknown encoding at ${placeOf(text, undecoded)}: save it as UTF-8`);
  const isLong = text.length >= JSON_VALUES_MAX;
  if (isLong && text.split(/[,[{]/, JSON_VALUES_MAX + 1).length > JSON_VALUES_MAX)
    return err(`has more than ${JSON_VALUES_MAX} values`);
  try {
    const json: unknown = JSON.parse(text);
    const repeated = mayRepeatKey(text, json) ? findRepeatedKey(parse(text).body) : null;
    if (repeated === null) return ok(json);
    const { key, offset } = repeated;
    return err(`repeats the key ${showKey(key)} at ${placeOf(text, offset)}: keep one of them`);
  } catch (error) {
    if (error instanceof RangeError) return err("is nested too deeply");
    const offset = offsetOfMistake(text);
    return err(`is not valid JSON at ${placeOf(text, offset)}: ${causeAt(text, offset)}`);
  }
}

/**
 * The line number of a key such as `a.0.b` in valid JSON. For a missing key, the line of its
 * nearest existing ancestor.
 */
export function lineOfKey(text: string, path: string): number {
  return lineWithin(parse(text).body, path);
}

function lineWithin(node: ValueNode, path: string): number {
  const children =
    node.type === "Object" ? node.members : node.type === "Array" ? node.elements : [];
  for (const [index, child] of children.entries()) {
    const key =
      child.type === "Member" && child.name.type === "String" ? child.name.value : String(index);
    if (path === key) return child.loc.start.line;
    if (path.startsWith(`${key}.`)) return lineWithin(child.value, path.slice(key.length + 1));
  }
  return node.loc.start.line;
}

/**
 * Formats a key for an error message. A key that does not look like a name is hidden, because it
 * may be a misplaced secret.
 */
export function showKey(key: string): string {
  return /^[$A-Za-z_-]{1,30}\d{0,3}$/.test(key) ? `"${key}"` : "(not shown)";
}

/**
 * False for flat JSON with a key for each colon, such as most lines of JSON Lines. A syntax tree
 * costs ten times as much as parsing.
 */
function mayRepeatKey(text: string, json: unknown): boolean {
  const values = typeof json === "object" && json !== null ? Object.values(json) : [];
  if (values.some((value) => typeof value === "object")) return true;
  let colons = 0;
  for (let at = text.indexOf(":"); at !== -1; at = text.indexOf(":", at + 1)) colons++;
  return colons > values.length;
}

function findRepeatedKey(node: ValueNode): { key: string; offset: number } | null {
  if (node.type !== "Object" && node.type !== "Array") return null;
  const keys = new Set<string>();
  for (const child of node.type === "Object" ? node.members : node.elements) {
    if (child.type === "Member" && child.name.type === "String") {
      const key = child.name.value;
      if (keys.has(key)) return { key, offset: child.loc.start.offset };
      keys.add(key);
    }
    const repeated = findRepeatedKey(child.value);
    if (repeated !== null) return repeated;
  }
  return null;
}

/**
 * The offset of the first syntax error. For a text that ends too early the parser blames an earlier
 * token, so it gets an invalid character to find at the end.
 */
function offsetOfMistake(text: string): number {
  try {
    parse(`${text}\0`);
  } catch (error) {
    if (isRecord(error) && typeof error["offset"] === "number") return error["offset"];
  }
  return text.length;
}

function causeAt(text: string, offset: number): string {
  const before = text.slice(0, offset).trimEnd();
  const rest = text.slice(offset);
  if (rest.trim() === "") return "it ends too early, so it may have been truncated";
  if (before.endsWith(",") && /^[\]}]/.test(rest))
    return "remove the comma before the closing bracket";
  if (/^(?:\/[/*]|#)/.test(rest)) return "JSON has no comments";
  if (/^['‘’“”„]/.test(rest)) return "use straight double quotes";
  if (before === "") return "remove the text before the first bracket";
  if (/^[+-]?(?:NaN|Inf(?:inity)?)\b/i.test(rest))
    return "JSON has no NaN or Infinity: write a number";
  if (/^(?:True|False|None|TRUE|FALSE|NULL|undefined)\b/.test(rest))
    return "write true, false or null, in lower case";
  if (before.endsWith("\\") || rest.startsWith("\\")) return "write a backslash twice";
  if (/^[\r\n\t]/.test(rest)) return "a text lacks its closing quote, or holds a tab";
  if (/^\s/.test(rest)) return "replace this invisible character by a space";
  return "look for a missing comma, colon, quote or bracket";
}
