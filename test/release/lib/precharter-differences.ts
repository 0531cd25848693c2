import { breakingChanges } from "./surface.ts";

// The pre-charter release's clients checked no schema, and its documents are less exact than today's.
// So an answer's field may have become optional or narrower. It may not have a new type or word.

const ANSWER_FIELD = /^(route .* \d{3}\S*?)\??: (.+)$/;
const JSON_TYPES = new Set([
  "any",
  "array",
  "boolean",
  "integer",
  "null",
  "number",
  "object",
  "string",
]);

function isCovered(type: string, before: readonly string[]): boolean {
  if (type === "any" || before.includes(type)) return true;
  if (type === "true" || type === "false") return before.includes("boolean");
  if (type === "number") return before.includes("integer");
  return !JSON_TYPES.has(type) && before.includes("string");
}

function answerFieldsOf(lines: readonly string[]): Map<string, string[]> {
  const fields = lines.map((line) => ANSWER_FIELD.exec(line)).filter((match) => match !== null);
  return new Map(fields.map(([, path, types]) => [path, types.split(/[|,]/)]));
}

/** The name by which the upgrade page lists a line of the surface. */
function nameOf(line: string): string {
  const [kind, ...words] = line.split(" ");
  const rest = words.slice(1).join(" ");
  if (kind === "alert") return words[0];
  if (kind === "metric") return rest.replace(/: \w+$/, "").replace(/ label (.*)/, "{$1}");
  if (rest.includes(" requires role ")) return "authorization";
  return rest
    .replace(/^requires /, "")
    .replace(/ (VALUE|as QUORATE_\w+)$/, "")
    .replace(/ accepts (text|number|list|string)$/, "")
    .replace(/ accepts /, " ")
    .replace(/ (200|query)\./, " ");
}

/** The names of all that a pre-charter program finds missing or changed. */
export function precharterDifferences(
  old: readonly string[],
  current: readonly string[],
): string[] {
  const fields = answerFieldsOf(current);
  const changedFields = [...answerFieldsOf(old)]
    .filter(([path, before]) => !fields.get(path)?.every((type) => isCovered(type, before)))
    .map(([path]) => path);
  const others = (lines: readonly string[]) =>
    lines
      .filter((line) => !ANSWER_FIELD.test(line))
      .map((line) => line.replace(/ accepts file$/, " accepts text"));
  const changes = breakingChanges(others(old), others(current)).map((line) =>
    line.replace(/^\w+: /, ""),
  );
  return [...new Set([...changedFields, ...changes].map(nameOf))];
}

/** The names in the first column of the upgrade page's exceptions, from the rows that give a reason. */
export function exceptionsIn(page: string): string[] {
  const [section] = page.split("\n## Exceptions\n")[1].split("\n#");
  const rows = section.matchAll(/^\| (`.+?) \| \S.* \| \S.{9,} \|$/gm);
  return [...rows].flatMap(([, names]) =>
    Array.from(names.matchAll(/`(.+?)`/g), ([, name]) => name),
  );
}

/** An exception covers its own name and the parts of it: a route's fields, or a flag's choices. */
export function covers(exception: string, name: string): boolean {
  return name === exception || [" ", "."].some((joint) => name.startsWith(exception + joint));
}
