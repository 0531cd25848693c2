import { z } from "zod";
import { SCHEMA_NAMES } from "./openapi-names.ts";
import { ANY_ROUTE_REFUSALS, codeOf, errorBody, REFUSALS, type RefusalName } from "./refusals.ts";
import type { Api, Route } from "./route.ts";

/**
 * The document that a process serves. Each named schema is listed once among the components, so
 * that a generated client has readable types.
 */
export function namedOpenApiDocument(api: Api, version: string): object {
  const names = new Set(Array.from(SCHEMA_NAMES.values(), ({ title }) => title));
  const schemas: Record<string, object> = {};
  const withReferences = (json: unknown): unknown => {
    if (typeof json !== "object" || json === null) return json;
    if (Array.isArray(json)) return json.map(withReferences);
    const entries = Object.entries(json).map(([key, value]) => [key, withReferences(value)]);
    const copy = Object.fromEntries(entries);
    if (!names.has(copy.title)) return copy;
    schemas[copy.title] = copy;
    return { $ref: `#/components/schemas/${copy.title}` };
  };
  const document = Object(withReferences(openApiDocument(api, version)));
  Object.assign(document.components.schemas, schemas);
  return document;
}

/** The OpenAPI 3.1 document of an API, with each schema written out where it is used. */
export function openApiDocument({ title, description, routes }: Api, version: string): object {
  const paths: Record<string, object> = {};
  for (const [operationId, route] of Object.entries(routes)) {
    const path = route.path.replace(/:(\w+)/g, "{$1}");
    paths[path] = { ...paths[path], [route.method.toLowerCase()]: operation(operationId, route) };
  }
  return {
    openapi: "3.1.0",
    info: {
      title,
      description,
      version,
      license: { name: "Apache-2.0", identifier: "Apache-2.0" },
    },
    servers: [{ url: "/" }],
    paths,
    components: {
      securitySchemes: {
        token: {
          type: "http",
          scheme: "bearer",
          description:
            "A token of api.tokensFile. Each operation names the role that it needs. Any role may read.",
        },
      },
      schemas: { Refusal: jsonSchema(errorBody) },
      responses: { AnyRoute: refusalResponse(ANY_ROUTE_REFUSALS) },
    },
  };
}

function operation(operationId: string, route: Route): object {
  const { summary, description, access, params, query, headers, body } = route;
  const bodyType = { mediaType: route.bodyMediaType ?? "application/json" };
  const responses: Record<string, object> = {};
  for (const [status, schema] of Object.entries({ 200: route.answer, ...route.otherAnswers }))
    responses[status] = { description: summary, content: content(schema, route) };
  const own = route.refusals ?? [];
  for (const status of new Set(own.map((name) => REFUSALS[name].status)))
    responses[status] = refusalResponse(own.filter((name) => REFUSALS[name].status === status));
  for (const range of ["4XX", "5XX"])
    responses[range] = { $ref: "#/components/responses/AnyRoute" };
  return {
    operationId,
    summary,
    description,
    tags: [/\/v1\/(\w+)/.exec(route.path)?.[1] ?? "process"],
    security: access === "open" ? [] : [{ token: [access] }],
    parameters: [
      ...parameters("path", params),
      ...parameters("query", query),
      ...parameters("header", headers),
    ],
    requestBody: body && { required: true, content: content(body, bodyType) },
    responses,
  };
}

function parameters(
  place: "path" | "query" | "header",
  fields: z.ZodObject | undefined,
): readonly object[] {
  return Object.entries(fields?.shape ?? {}).map(([name, field]) => {
    const { description, ...schema } = jsonSchema(field);
    return { name, in: place, required: place === "path", description, schema };
  });
}

function refusalResponse(names: readonly RefusalName[]): object {
  const lines = names.map((name) => {
    const { status, about, message } = REFUSALS[name];
    return `- ${status} \`${codeOf(name)}\`: ${about ?? message}`;
  });
  const schema = { $ref: "#/components/schemas/Refusal" };
  return { description: lines.join("\n"), content: { "application/json": { schema } } };
}

function content(
  schema: z.ZodType,
  { mediaType = "application/json", message }: Pick<Route, "mediaType" | "message"> = {},
): object {
  // OpenAPI 3.1 has no keyword for streams, so the text is described as a list of messages.
  const stream = message && {
    contentMediaType: mediaType,
    contentSchema: jsonSchema(z.array(message)),
  };
  return { [mediaType]: { schema: { ...jsonSchema(schema), ...stream } } };
}

function jsonSchema(schema: z.ZodType): Readonly<Record<string, unknown>> {
  const { $schema: _dialect, ...json } = z.toJSONSchema(schema, {
    // Input schemas allow unknown fields, so a later version can add fields.
    io: "input",
    override: ({ zodSchema, jsonSchema: part }) => {
      Object.assign(part, SCHEMA_NAMES.get(zodSchema));
      // zod adds JavaScript's safe-integer bounds to every integer, which is only noise.
      if (part.minimum === Number.MIN_SAFE_INTEGER) delete part.minimum;
      if (part.maximum === Number.MAX_SAFE_INTEGER) delete part.maximum;
    },
  });
  return json;
}
