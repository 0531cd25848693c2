import { z } from "zod";
import { parseDuration, unitOfSetting } from "./duration.ts";
import { bareText } from "./shell.ts";

/** The description of one setting, derived from its program's schema. */
export interface Setting {
  /** The setting's dotted path in the file, such as `etcd.hosts`. */
  readonly path: string;
  readonly kind: "text" | "file" | "number" | "boolean" | "list" | "text or number";
  readonly help: string;
  /**
   * The setting's own command-line flag without dashes, if it has one. Any setting can also be
   * given with `--set path=value`.
   */
  readonly flag?: string;
  /** Whether the setting must be given. */
  readonly required: boolean;
  readonly default?: unknown;
  /** The allowed values if the setting is an enum, and otherwise empty. */
  readonly choices: readonly string[];
}

type Shape = z.core.JSONSchema.BaseSchema;

const known = new WeakMap<z.ZodType, readonly Setting[]>();

/** All settings of a program, in the order of its schema. */
export function settingsOf(schema: z.ZodType): readonly Setting[] {
  const before = known.get(schema);
  if (before !== undefined) return before;
  const settings = new Map<string, Setting>();
  const walk = (shape: Shape, path: string, required: boolean): void => {
    // A group may be a union of variants. It then has the settings of all variants.
    for (const { properties = {}, required: names = [] } of shape.oneOf ?? [shape])
      for (const [name, child] of Object.entries(properties)) {
        if (typeof child === "boolean") continue;
        const at = path === "" ? name : `${path}.${name}`;
        const needed = required && names.includes(name);
        if (child.oneOf !== undefined || child.properties !== undefined) walk(child, at, needed);
        else if (!settings.has(at))
          settings.set(at, settingOf({ default: defaultOf(shape, name), ...child }, at, needed));
      }
  };
  walk(z.toJSONSchema(schema, { io: "input" }), "", true);
  known.set(schema, [...settings.values()]);
  return settingsOf(schema);
}

/** A setting's default, taken from the default value of its group. */
function defaultOf({ default: group }: Shape, name: string): unknown {
  return typeof group === "object" && group !== null ? Reflect.get(group, name) : undefined;
}

function settingOf(shape: Shape, path: string, required: boolean): Setting {
  const { help, flag, default: fallback, enum: choices = [] } = shape;
  return {
    path,
    kind: kindOf(shape),
    help: String(help),
    ...(typeof flag === "string" ? { flag } : {}),
    required,
    default: fallback,
    choices: choices.map(String),
  };
}

function kindOf({ type, anyOf, isFile }: Shape): Setting["kind"] {
  if (isFile === true) return "file";
  if (anyOf !== undefined) return "text or number";
  if (type === "array") return "list";
  if (type === "boolean") return "boolean";
  return type === "number" || type === "integer" ? "number" : "text";
}

/**
 * Converts a given value to the setting's type, or to undefined if it is empty. Text that can't be
 * converted is returned as text, for the schema to refuse.
 */
export function meaningOf(
  { kind, path = "" }: { readonly kind: Setting["kind"]; readonly path?: string },
  given: unknown,
): unknown {
  if (Array.isArray(given))
    return given
      .map((each) => meaningOf({ kind: "text" }, each))
      .filter((each) => each !== undefined);
  if (typeof given !== "string") return given ?? undefined;
  const text = bareText(given);
  if (text === "") return undefined;
  if (kind === "list") return meaningOf({ kind }, text.split(","));
  if (kind === "boolean") return z.stringbool().safeParse(text).data ?? text;
  const unit = unitOfSetting(path);
  const duration = unit === null ? null : parseDuration(text, unit);
  if (duration !== null) return duration;
  return kind !== "text" && kind !== "file" && /^-?\d+(\.\d+)?$/.test(text) ? Number(text) : text;
}
