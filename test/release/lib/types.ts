import { spawnSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempDisposableSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { declarationFile, type Declarations, statementsOf, TSC } from "./declarations.ts";
import { isInternal } from "./exports.ts";
import { CURRENT } from "./releases.ts";

// The compiler compares each released export with today's. A program names a type and gets today's,
// so the released declarations do the same wherever they name an exported type. A change is then
// found once, at the type that has it, and not at each of its users.

/** One type that must be `never`. */
interface Probe {
  /** Such as "@quorate/ports". */
  readonly entry: string;
  readonly name: string;
  /** Such as "can be made". */
  readonly promise: string;
  readonly differences: string;
}

const DIFFERENCES = readFileSync(join(import.meta.dirname, "differences.ts"), "utf8");
const PREAMBLE = `import type { Constant, Differences, Gone, Made, Read } from "./differences.ts";
declare function a<T>(): T; declare function none(value: never): void;`;

/**
 * Compiles the probes of each release, and the programs, against today's declarations.
 * @param programs texts by file name
 * @returns each change, such as "0.2.0 @quorate/ports Chain.recordedIn is now optional", with the
 * promise that it breaks. A line of a program that fails is named FILE:LINE, with the compiler's reason.
 */
export function brokenPromises(
  released: Readonly<Record<string, Declarations>>,
  today: Declarations,
  programs: Readonly<Record<string, string>> = {},
): Map<string, string> {
  const files = { ...under("packages", today.files), ...programs, "differences.ts": DIFFERENCES };
  const probeAt = new Map<string, Probe & { readonly version: string }>();
  for (const [version, declarations] of Object.entries(released)) {
    const exported = exportedBy(declarations);
    for (const [path, text] of Object.entries(declarations.files)) {
      const own = exported.filter((one) => one.path === path);
      const pinned = withReleasedInternals(rewrite(text, own), version, path, declarations);
      files[releasedPath(version, path)] = pinned;
    }
    const probes = exported.flatMap((one) => probesOf(one, `./${releasedPath(version, one.path)}`));
    // With the suffix the compiler prints the texts, and not the name of their type.
    const lines = probes.map(({ differences }) => `none(a<\`\${${differences}};\`>());`);
    files[`${version}.ts`] = [...lines, PREAMBLE].join("\n");
    for (const [i, probe] of probes.entries())
      probeAt.set(`${version}.ts:${i + 1}`, { ...probe, version });
  }
  const broken = compile(files, today.entries).flatMap(({ place, message }) => {
    const probe = probeAt.get(place);
    if (probe === undefined) return [[place, message]];
    const { version, entry, name, promise } = probe;
    const texts = /^Argument of type '("[^']*")' is not/.exec(message)?.[1].match(/[^"]+(?=;")/g);
    if (!texts) return [[`${version} ${entry} ${name} has changed`, message]];
    return texts.map((text) => [`${version} ${entry} ${text}`, `It broke: ${name} ${promise}`]);
  });
  return new Map(broken);
}

const under = (folder: string, files: Declarations["files"]) =>
  Object.fromEntries(Object.entries(files).map(([path, text]) => [join(folder, path), text]));

/** Beside today's files of the package, where it finds the same libraries. */
const releasedPath = (version: string, path: string): string =>
  join("packages", path.replace("/dist/", `/${version}/`));

/**
 * Points a released file's imports of internal entries to that release's files. A public type may
 * contain an internal one, which would otherwise be compared with itself.
 */
function withReleasedInternals(
  text: string,
  version: string,
  path: string,
  { entries }: Declarations,
): string {
  return text.replaceAll(/(?<=(?:from |import\()")[^".][^"]*/g, (entry) => {
    if (!isInternal(entry)) return entry;
    const target = releasedPath(version, entries[entry]).replace(/\.d\.ts$/, ".js");
    return `./${relative(dirname(releasedPath(version, path)), target)}`;
  });
}

/**
 * Each exported declaration with its file. An entry answers for what it takes from another package
 * too, because it may later declare that name itself. Such exports come first.
 */
function exportedBy({ entries, files }: Declarations) {
  const statements = new Map(
    Object.entries(files).map(([path, text]) => [path, statementsOf(text)]),
  );
  const found = new Map();
  const exportsOf = (path: string) => {
    if (!found.has(path))
      found.set(
        path,
        statements.get(path).flatMap((one) => exportsIn(one, path)),
      );
    return found.get(path);
  };
  const exportsIn = ({ type, declaration, specifiers, source }, path: string) => {
    if (type === "ExportAllDeclaration") throw new Error(`${path}: export * can't be compared`);
    if (type !== "ExportNamedDeclaration") return [];
    if (declaration)
      return (declaration.declarations ?? [declaration]).map((node) => ({
        name: node.id.name,
        path,
        node,
      }));
    return specifiers.flatMap(({ local, exported }) =>
      originsOf(local.name, source, path).map((one) => ({ ...one, name: exported.name })),
    );
  };
  /** Without a source the name is imported, or declared, elsewhere in the file. */
  const originsOf = (name: string, source, path: string) => {
    if (source) {
      const file = source.value.startsWith(".")
        ? declarationFile(path, source.value)
        : entries[source.value];
      // What an entry takes from a library is a value that the file imports.
      if (file === undefined)
        return [{ name, path, node: { type: "VariableDeclarator", id: { name } } }];
      return exportsOf(file).filter((one) => one.name === name);
    }
    return statements.get(path).flatMap((statement) => {
      if (statement.type === "ImportDeclaration")
        return statement.specifiers
          .filter(({ local }) => local.name === name)
          .flatMap(({ imported }) => originsOf(imported.name, statement.source, path));
      const declaration = statement.declaration ?? statement;
      const nodes = (declaration.declarations ?? [declaration]).filter(
        ({ id }) => id?.name === name,
      );
      return nodes.map((node) => ({ name, path, node }));
    });
  };
  const isOwn = ({ entry, path }) => path.split("/")[0] === entries[entry].split("/")[0];
  return Object.entries(entries)
    .filter(([entry]) => !isInternal(entry))
    .flatMap(([entry, path]) => exportsOf(path).map((one) => ({ ...one, entry })))
    .toSorted((a, b) => Number(isOwn(a)) - Number(isOwn(b)));
}

const isValue = ({ type }): boolean =>
  type === "VariableDeclarator" || type === "TSDeclareFunction";

/** Renames each exported type T to T$, and lets T stand for today's. A value V is also exported as V$$. */
function rewrite(text: string, exported): string {
  const types = new Map<string, { node; name: string; entry: string }>(
    exported.filter(({ node }) => !isValue(node)).map((one) => [one.node.id.name, one]),
  );
  const values = new Set<string>(
    exported.filter(({ node }) => isValue(node)).map(({ node }) => node.id.name),
  );
  const edits = [];
  let imports = "";
  for (const local of values) imports += `export { ${local} as ${local}$$ };\n`;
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
  const probe = (promise: string, differences: string): Probe => ({
    entry,
    name,
    promise,
    differences,
  });
  const read = (before: string, now: string) => `Differences<${before}, ${now}, "${name}", Read>`;
  const now = `import("${entry}").${name}`;
  const before = `import("${file.replace(/\.d\.ts$/, ".js")}").${node.id.name}$`;
  if (isValue(node))
    return [probe("can be used", read(`Constant<typeof ${before}$>`, `typeof ${now}`))];

  const parameters = node.typeParameters?.params.filter((one) => !one.default) ?? [];
  const args = parameters.length > 0 ? `<${parameters.map(() => "any")}>` : "";
  const [nowType, beforeType] = [`${now}${args}`, `${before}${args}`];
  const probes = [
    probe("can be read", read(beforeType, nowType)),
    probe("keeps its members", `Gone<${beforeType}, ${nowType}, "${name}">`),
  ];
  if (node.type !== "ClassDeclaration")
    return [
      ...probes,
      probe("can be made", `Differences<${nowType}, ${beforeType}, "${name}", Made>`),
    ];

  const statics = (type: string) => `Omit<typeof ${type}, "prototype">`;
  probes.push(probe("keeps its static members", read(statics(before), statics(now))));
  const isClosed = node.body.body.some(
    ({ kind, accessibility }) => kind === "constructor" && accessibility,
  );
  const made = (type: string) => `(...args: ConstructorParameters<typeof ${type}>) => void`;
  if (!isClosed) probes.push(probe("can be made", read(made(before), made(now))));
  return probes;
}

/** Compiles files in a scratch folder, in which the entries lead to the files below `packages`. */
function compile(files: Declarations["files"], entries: Declarations["entries"]) {
  using scratch = mkdtempDisposableSync(join(tmpdir(), "quorate-types-"));
  const paths = Object.entries(entries).map(([entry, path]) => [entry, [`./packages/${path}`]]);
  const config = {
    extends: join(CURRENT.root, "tsconfig.base.json"),
    compilerOptions: {
      ...CHECK_ONLY,
      noErrorTruncation: true,
      noUnusedLocals: false,
      paths: Object.fromEntries(paths),
    },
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
