import { createConfig, lintFromString } from "@redocly/openapi-core";
import { describe, expect, it } from "vitest";
import { LEDGER_API } from "./ledger-api.ts";
import { NODE_API } from "./node-api.ts";
import { SCHEMA_NAMES } from "./openapi-names.ts";
import { namedOpenApiDocument, openApiDocument } from "./openapi.ts";
import { codeOf, REFUSALS, type RefusalName } from "./refusals.ts";
import { SUBMITTER_API } from "./submitter-api.ts";

const DOCUMENTS = [
  ["openapi.json", `${JSON.stringify(namedOpenApiDocument(NODE_API, "1"), null, 2)}\n`],
  [
    "openapi-submitter.json",
    `${JSON.stringify(namedOpenApiDocument(SUBMITTER_API, "1"), null, 2)}\n`,
  ],
  ["openapi-ledger.json", `${JSON.stringify(namedOpenApiDocument(LEDGER_API, "1"), null, 2)}\n`],
] as const;

describe.each(DOCUMENTS)("docs/%s", (file, source) => {
  // After a change of the API: vitest run -u on this file.
  it("is up to date", () => expect(source).toMatchFileSnapshot(`../../../docs/${file}`));

  it("breaks none of Redocly's recommended rules, and gets no warning", async () => {
    const config = await createConfig({ extends: ["recommended"] });
    const problems = await lintFromString({ source, absoluteRef: file, config });
    expect(problems.map(({ ruleId, message }) => `${ruleId}: ${message}`)).toEqual([]);
  });
});

it("every refusal is described in a document, with its status", () => {
  const missing = (Object.keys(REFUSALS) as RefusalName[]).filter((name) => {
    const { status, about, message } = REFUSALS[name];
    const line = `${status} \`${codeOf(name)}\`: ${about ?? message}`;
    return !DOCUMENTS.some(([, source]) => source.includes(JSON.stringify(line).slice(1, -1)));
  });
  expect(missing).toEqual([]);
});

it("every named schema is a component, and accepts its examples", () => {
  const { schemas } = JSON.parse(DOCUMENTS[0][1]).components;
  for (const [schema, { title, examples = [] }] of SCHEMA_NAMES) {
    expect(schemas).toHaveProperty(title);
    for (const example of examples) expect(schema.parse(example), title).toEqual(example);
  }
});

// The guard of released routes reads the document without names.
it("names change nothing else in the document", () => {
  const source = DOCUMENTS[0][1];
  const { schemas } = JSON.parse(source).components;
  const writtenOut = (_key, value) => {
    const name = /^#\/components\/schemas\/(?!Refusal$)(\w+)$/.exec(value?.$ref)?.[1];
    return name === undefined ? value : schemas[name];
  };
  const { paths } = JSON.parse(JSON.stringify(JSON.parse(source), writtenOut));
  expect(paths).toEqual(openApiDocument(NODE_API, "1").paths);
});
