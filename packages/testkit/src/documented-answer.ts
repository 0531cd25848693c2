import assert from "node:assert/strict";
import { type Api, type ErrorBody, openApiDocument } from "@quorate/api";

interface HttpAnswer {
  readonly statusCode: number;
  readonly body: string;
}

/** A schema drops the fields that it does not name. */
const namesIn = (json: unknown): string[] =>
  Object.entries(typeof json === "object" ? (json ?? {}) : {})
    .flatMap(([name, value]) => [name, ...namesIn(value)])
    .sort();

/** @throws Error when a real answer is not one that the API's contract names for this request */
export function assertDocumented(
  api: Api,
  method: string,
  url: string,
  { statusCode, body }: HttpAnswer,
): void {
  const isAsked = (path: string): boolean =>
    new RegExp(`^${path.replace(/:\w+/g, "[^/?]*")}(\\?|$)`).test(url);
  const route = Object.values(api.routes).find((one) => one.method === method && isAsked(one.path));
  if (route === undefined) throw new Error(`${method} ${url} is not in the contract`);
  const json: unknown = JSON.parse(body);
  const schema = statusCode === 200 ? route.answer : route.otherAnswers?.[statusCode];
  if (schema !== undefined) return assert.deepEqual(namesIn(json), namesIn(schema.parse(json)));
  const { code } = (json as ErrorBody).error;
  const document = openApiDocument({ ...api, routes: { route } }, "0");
  if (!JSON.stringify(document).includes(`- ${statusCode} \`${code}\`:`))
    throw new Error(`the contract of ${method} ${route.path} does not name ${statusCode} ${code}`);
}
