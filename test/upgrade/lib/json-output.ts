// Most commands need a cluster before they print anything. So the compiler is asked what they can
// print: it knows the type of each value that a command's code passes to its output.

import { globSync, mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import * as ast from "typescript/ast";
import { API, type Checker, SymbolFlags, type Type, TypeFlags } from "typescript/sync";

/** The fields of each command's `--json`, as lines of the surface. */
export function jsonOutputOf(root: string): string[] {
  const folder = join(root, "packages", "cli", "src");
  const files = globSync(`${folder}/**/*.ts`).filter(
    (file) => !/\.test\.ts$|\/testing\//.test(file),
  );
  using scratch = mkdtempDisposableSync(join(tmpdir(), "quorate-json-"));
  const config = join(scratch.path, "tsconfig.json");
  const compilerOptions = {
    composite: false,
    customConditions: ["@quorate/source"],
    typeRoots: [join(root, "node_modules", "@types")],
  };
  const base = join(root, "tsconfig.base.json");
  writeFileSync(config, JSON.stringify({ extends: base, compilerOptions, files, include: [] }));
  const compiler = new API({ cwd: root });
  try {
    const { program, checker } = compiler
      .createSnapshot({ openProjects: [config] })
      .getConfiguredProject(config);
    // That file prints whatever it is given.
    const callers = files.filter((file) => !file.endsWith("/terminal.ts"));
    const source = new Source(callers.map((file) => program.getSourceFile(file)));
    return [...source.commands()].flatMap(([name, definition]) => {
      const types = checker.getTypeAtLocation(source.documentsOf(definition));
      // A spread may also be of a false condition.
      const forms = formsOf(types).filter((form) => /object|array/.test(kindOf(form, checker)));
      return [...fieldsOf(`json ${name} $`, forms, checker)];
    });
  } finally {
    compiler.close();
  }
}

const calleeOf = (node): string | undefined =>
  ast.isCallExpression(node) ? (node.expression.name ?? node.expression).text : undefined;

/** The command line's files, with the names that each declares or imports at its top. */
class Source {
  readonly #files: ReadonlyMap<string, ast.SourceFile>;

  constructor(files: readonly ast.SourceFile[]) {
    this.#files = new Map(files.map((file) => [file.fileName, file]));
  }

  /** Each command's words and definition, from the modules' `COMMANDS`. */
  *commands(): Iterable<[string, ast.Node]> {
    for (const file of this.#files.values())
      yield* this.#commandsIn("quorate", this.#valueOf(file, "COMMANDS"));
  }

  *#commandsIn(words: string, table): Iterable<[string, ast.Node]> {
    for (const { name, initializer = name } of table?.properties ?? []) {
      const definition = this.#resolve(initializer) ?? initializer;
      const isGroup = calleeOf(definition) === "group";
      const [children, own] = isGroup ? definition.arguments : [undefined, definition];
      yield* this.#commandsIn(`${words} ${name.text}`, children);
      if (own !== undefined) yield [`${words} ${name.text}`, own];
    }
  }

  /** The expressions that are printed as JSON, in a definition and in all that it names. */
  documentsOf(definition: ast.Node): ast.Node[] {
    const documents = new Set<ast.Node>();
    const calls = [];
    const reached = new Set([definition]);
    const visit = (node, isPrinted: boolean): void => {
      const callee = calleeOf(node);
      const isSerialized = isPrinted && (callee === "stringify" || callee === "jsonDocument");
      if (callee === "answer" || isSerialized) documents.add(node.arguments[0]);
      if (callee !== undefined) calls.push(node);
      for (const named of this.#namedBy(node)) reached.add(named);
      node.forEachChild((child) => visit(child, isPrinted || callee === "data"));
    };
    for (const node of reached) visit(node, false);
    for (const node of documents)
      for (const part of this.#partsOf(node, calls)) documents.add(part);
    return [...documents];
  }

  /** Where a document's fields come from. A helper's declared type, such as `object`, may hide them. */
  #partsOf(node, calls): ast.Node[] {
    if (ast.isObjectLiteralExpression(node))
      return node.properties.filter(ast.isSpreadAssignment).map(({ expression }) => expression);
    if (ast.isCallExpression(node)) {
      const { body } = this.#resolve(node.expression) ?? {};
      return body?.statements?.filter(ast.isReturnStatement).map((one) => one.expression) ?? [];
    }
    if (!ast.isIdentifier(node)) return [];
    const isNamed = ({ name }) => name.text === node.text;
    for (let scope = node.parent; scope.parent !== undefined; scope = scope.parent) {
      const locals = scope.statements?.flatMap((one) => [
        ...(one.declarationList?.declarations ?? []),
      ]);
      const local = locals?.find(isNamed);
      if (local) return [local.initializer ?? []].flat();
      const index = scope.parameters?.findIndex(isNamed) ?? -1;
      if (index < 0) continue;
      const callers = calls.filter(({ expression }) => this.#resolve(expression) === scope);
      return callers.flatMap((call) => call.arguments[index] ?? []);
    }
    return [];
  }

  #namedBy(node): ast.Node[] {
    if (ast.isCallExpression(node) && node.expression.kind === ast.SyntaxKind.ImportKeyword)
      return [this.#imported(node.getSourceFile(), node.arguments[0].text) ?? []].flat();
    const isMemberName =
      node.parent?.name === node && !ast.isShorthandPropertyAssignment(node.parent);
    return isMemberName ? [] : [this.#resolve(node) ?? []].flat();
  }

  #resolve(node) {
    return ast.isIdentifier(node) ? this.#valueOf(node.getSourceFile(), node.text) : undefined;
  }

  #valueOf(file: ast.SourceFile | undefined, wanted: string) {
    const isWanted = ({ name }) => name?.text === wanted;
    for (const statement of file?.statements ?? []) {
      if (isWanted(statement)) return statement;
      const declared = statement.declarationList?.declarations.find(isWanted);
      if (declared) return declared.initializer;
      const imported = statement.importClause?.namedBindings?.elements?.find(isWanted);
      if (imported === undefined) continue;
      const origin = this.#imported(file, statement.moduleSpecifier.text);
      return this.#valueOf(origin, (imported.propertyName ?? imported.name).text);
    }
    return undefined;
  }

  #imported(from: ast.SourceFile, specifier = "") {
    return this.#files.get(join(dirname(from.fileName), specifier));
  }
}

/** JSON has a bigint as a string. */
const KINDS = {
  string: TypeFlags.StringLike | TypeFlags.BigIntLike,
  number: TypeFlags.NumberLike,
  boolean: TypeFlags.BooleanLike,
  null: TypeFlags.Null,
  object: TypeFlags.Object | TypeFlags.NonPrimitive,
};

/** A large document has generators, which are printed as arrays. */
const isGenerator = (type: Type): boolean => type.getSymbol()?.name === "Generator";

function kindOf(type: Type, checker: Checker): string {
  if (checker.isArrayType(type) || type.isTupleType() || isGenerator(type)) return "array";
  // A branded string is an intersection with an object.
  const parts = type.isIntersectionType() ? type.getTypes() : [type];
  return Object.keys(KINDS).find((kind) => parts.some(({ flags }) => flags & KINDS[kind])) ?? "any";
}

function formsOf(types: readonly Type[]): Type[] {
  const all = new Set(types.flatMap((type) => (type.isUnionType() ? type.getTypes() : [type])));
  return [...all].filter(({ flags }) => !(flags & (TypeFlags.Undefined | TypeFlags.Never)));
}

/** A field keeps its kinds of value. It may come to have more words, and an object more fields. */
function* fieldsOf(
  path: string,
  types: readonly Type[],
  checker: Checker,
  enclosing: readonly Type[] = [],
): Iterable<string> {
  const forms = formsOf(types);
  if (forms.length === 0) return;
  const byKind = Map.groupBy(forms, (form) => kindOf(form, checker));
  yield `${path}: ${[...byKind.keys()].toSorted().join("|")}`;
  const words = forms.filter((form) => form.isStringLiteralType());
  const isAnyString = words.length < byKind.get("string")?.length;
  if (!isAnyString) yield* words.map(({ value }) => `${path} may be ${value}`);

  const unseen = (kind: string) =>
    (byKind.get(kind) ?? []).filter((one) => !enclosing.includes(one));
  const inside = (step: string, inner: readonly Type[]) =>
    fieldsOf(`${path}${step}`, inner, checker, [...enclosing, ...forms]);
  const items = unseen("array").flatMap((form) =>
    checker.getTypeArguments(form).slice(0, isGenerator(form) ? 1 : undefined),
  );
  yield* inside("[]", items);
  const indexes = unseen("object").flatMap((form) => checker.getIndexInfosOfType(form));
  yield* inside(
    ".*",
    indexes.map(({ valueType }) => valueType),
  );
  const members = unseen("object")
    .flatMap((form) => checker.getPropertiesOfType(form))
    .filter(({ name, flags }) => !(flags & SymbolFlags.Method) && !name.startsWith("__@"));
  for (const [name, symbols] of Map.groupBy(members, (member) => member.name))
    yield* inside(`.${name}`, checker.getTypeOfSymbol(symbols));
}
