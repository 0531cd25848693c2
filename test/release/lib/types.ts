import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { declarationFile, type Declarations, statementsOf, TSC } from "./declarations.ts";
import { isInternal } from "./exports.ts";
import { CURRENT } from "./releases.ts";

// The compiler compares each released export with today's. A program names a type and gets today's,
// so the released declarations do the same wherever they name an exported type. A change is then
// found once, at the type that has it, and not at each of its users.

/** One statement that must compile. */
interface Probe {
  /** Such as "@quorate/ports Chain can be made". */
  readonly promise: string;
  readonly statement: string;
}

/** A constant may come to hold other numbers and words, and more of them. */
const PREAMBLE = `declare function a<T>(): T; declare function takes<T>(value: T): void;
type Wide<T> = T extends string ? string : T extends number ? number : T extends bigint ? bigint
  : T extends Function | { _zod: unknown } ? unknown : T extends readonly (infer E)[] ? readonly Wide<E>[]
  : { readonly [K in keyof T]: Wide<T[K]> };
type Constant<T> = T extends (...args: never) => unknown ? T : Wide<T>;
type Keys<T> = T extends object ? keyof T : never;`;

/**
 * Compiles the probes of each release, and the programs, against today's declarations.
 * @param programs texts by file name
 * @returns the compiler's reason for each broken promise, and for each line of a program that fails
 */
export function brokenPromises(
  released: Readonly<Record<string, Declarations>>,
  today: Declarations,
  programs: Readonly<Record<string, string>> = {},
): Map<string, string> {
  const files = { ...under("packages", today.files), ...programs };
  const promises = new Map<string, string>();
  for (const [version, declarations] of Object.entries(released)) {
    const exported = exportedBy(declarations);
    for (const [path, text] of Object.entries(declarations.files))
      files[releasedPath(version, path)] = rewrite(
        text,
        exported.filter((one) => one.path === path),
      );
    const probes = exported.flatMap((one) => probesOf(one, `./${releasedPath(version, one.path)}`));
    files[`${version}.ts`] =
      `${probes.map(({ statement }) => statement).join("\n")}\n${PREAMBLE}\nexport {};`;
    for (const [i, { promise }] of probes.entries())
      promises.set(`${version}.ts:${i + 1}`, `${version} ${promise}`);
  }
  const errors = compile(files, today.entries);
  return new Map(errors.map(({ place, message }) => [promises.get(place) ?? place, message]));
}

const under = (folder: string, files: Declarations["files"]) =>
  Object.fromEntries(Object.entries(files).map(([path, text]) => [join(folder, path), text]));

/** Beside today's files of the package, where it finds the same libraries. */
const releasedPath = (version: string, path: string): string =>
  join("packages", path.replace("/dist/", `/${version}/`));

/** Each exported declaration with its file. One that an entry takes from another package is left to that. */
function exportedBy({ entries, files }: Declarations) {
  const declaredIn = (path: string) =>
    statementsOf(files[path]).flatMap(({ type, declaration, specifiers, source }) => {
      if (type !== "ExportNamedDeclaration") return [];
      if (declaration)
        return (declaration.declarations ?? [declaration]).map((node) => ({
          name: node.id.name,
          path,
          node,
        }));
      if (!source?.value.startsWith(".")) return [];
      const origin = declaredIn(declarationFile(path, source.value));
      return specifiers.flatMap(({ local, exported }) =>
        origin
          .filter(({ name }) => name === local.name)
          .map((one) => ({ ...one, name: exported.name })),
      );
    });
  return Object.entries(entries)
    .filter(([entry]) => !isInternal(entry))
    .flatMap(([entry, path]) => declaredIn(path).map((one) => ({ ...one, entry })));
}

const isValue = ({ type }): boolean =>
  type === "VariableDeclarator" || type === "TSDeclareFunction";

/** Renames each exported type T to T$, and lets T stand for today's. */
function rewrite(text: string, exported): string {
  const types = new Map<string, { node; name: string; entry: string }>(
    exported.filter(({ node }) => !isValue(node)).map((one) => [one.node.id.name, one]),
  );
  const edits = [];
  let imports = "";
  for (const [local, { node, name, entry }] of types) {
    edits.push({ at: node.id.end, length: 0, text: "$" });
    imports += `import { ${name} as ${local} } from "${entry}"; export { ${local} };\n`;
  }
  edits.push(...strictMethods(statementsOf(text)));
  let rewritten = text;
  for (const edit of edits.toSorted((a, b) => b.at - a.at))
    rewritten = rewritten.slice(0, edit.at) + edit.text + rewritten.slice(edit.at + edit.length);
  return `${rewritten}\n${imports}`;
}

/** The compiler lets a method demand more of its arguments, but not a property that is a function. */
function* strictMethods(statements) {
  for (const statement of statements) {
    const members = (statement.declaration ?? statement).body?.body ?? [];
    const methods = members.filter(({ kind, computed }) => kind === "method" && !computed);
    for (const [method, ...overloads] of Map.groupBy(methods, ({ key }) => key.name).values()) {
      const { returnType } = method.value ?? method;
      if (overloads.length > 0) continue;
      yield { at: method.key.end + Number(method.optional), length: 0, text: ": " };
      yield { at: returnType.start, length: 1, text: " =>" };
    }
  }
}

function probesOf({ name, node, entry }, file: string): Probe[] {
  const probe = (promise: string, to: string, from: string): Probe => ({
    promise: `${entry} ${name} ${promise}`,
    statement: `takes<${to}>(a<${from}>());`,
  });
  const now = `import("${entry}").${name}`;
  const before = `import("${file.replace(/\.d\.ts$/, ".js")}").${node.id.name}`;
  if (isValue(node)) return [probe("can be used", `Constant<typeof ${before}>`, `typeof ${now}`)];

  const parameters = node.typeParameters?.params.filter((one) => !one.default) ?? [];
  const args = parameters.length > 0 ? `<${parameters.map(() => "any")}>` : "";
  const [nowType, beforeType] = [`${now}${args}`, `${before}$${args}`];
  const probes = [
    probe("can be read", beforeType, nowType),
    probe("keeps its members", `Keys<${nowType}>`, `Keys<${beforeType}>`),
  ];
  if (node.type !== "ClassDeclaration")
    return [...probes, probe("can be made", nowType, beforeType)];

  const statics = (type: string) => `Omit<typeof ${type}, "prototype">`;
  probes.push(probe("keeps its static members", statics(`${before}$`), statics(now)));
  const isClosed = node.body.body.some(
    ({ kind, accessibility }) => kind === "constructor" && accessibility,
  );
  const argumentsOf = (type: string) => `ConstructorParameters<typeof ${type}>`;
  if (!isClosed) probes.push(probe("can be made", argumentsOf(now), argumentsOf(`${before}$`)));
  return probes;
}

/** Compiles files in a scratch folder, in which the entries lead to the files below `packages`. */
function compile(files: Declarations["files"], entries: Declarations["entries"]) {
  using scratch = mkdtempDisposableSync(join(tmpdir(), "quorate-types-"));
  const paths = Object.entries(entries).map(([entry, path]) => [entry, [`./packages/${path}`]]);
  const config = {
    extends: join(CURRENT.root, "tsconfig.base.json"),
    compilerOptions: { ...CHECK_ONLY, paths: Object.fromEntries(paths) },
    include: ["*.ts"],
  };
  const manifests = {
    "package.json": '{"type":"module"}',
    "tsconfig.json": JSON.stringify(config),
  };
  for (const [path, text] of Object.entries({ ...files, ...manifests })) {
    mkdirSync(dirname(join(scratch.path, path)), { recursive: true });
    writeFileSync(join(scratch.path, path), text);
  }
  const folders = Object.values(entries).map((path) => join("packages", path.split("/")[0]));
  for (const folder of new Set([".", ...folders])) {
    const libraries = join(CURRENT.root, folder, "node_modules");
    if (existsSync(libraries)) symlinkSync(libraries, join(scratch.path, folder, "node_modules"));
  }
  return compilerErrors(scratch.path);
}

export const CHECK_ONLY = {
  composite: false,
  noEmit: true,
  declaration: false,
  declarationMap: false,
  tsBuildInfoFile: null,
  rewriteRelativeImportExtensions: false,
  allowImportingTsExtensions: true,
  rootDir: "/",
};

/** Of the project in a folder. A place is FILE:LINE. */
export function compilerErrors(cwd: string) {
  const options = { cwd, encoding: "utf8", maxBuffer: 1 << 28 } as const;
  const { status, stdout, stderr } = spawnSync(TSC, ["--pretty", "false"], options);
  const found = [...stdout.matchAll(/^(\S+)\((\d+),\d+\): error TS\d+: (.*(?:\n .*)*)/gm)];
  if (status !== 0 && found.length === 0) throw new Error(`tsc failed: ${stdout}${stderr}`);
  return found.map(([, file, line, message]) => ({ place: `${file}:${line}`, message }));
}
