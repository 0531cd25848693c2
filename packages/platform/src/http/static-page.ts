import type { FastifyInstance } from "fastify";

export interface StaticFile {
  /** The URL path at which the file is served. */
  readonly path: string;
  readonly contentType: string;
  readonly body: string;
}

/**
 * The page shows untrusted data from the network. These headers keep any injected script from
 * running.
 */
const HEADERS = {
  "content-security-policy":
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'",
  "x-content-type-options": "nosniff",
  "referrer-policy": "no-referrer",
  "cross-origin-opener-policy": "same-origin",
  "cross-origin-resource-policy": "same-origin",
  "cache-control": "no-cache",
} as const;

/**
 * Serves a web page's static files without a token, since they contain nothing about this cluster.
 * The page fetches its data with a token.
 */
export function addStaticPage(app: FastifyInstance, files: readonly StaticFile[]): void {
  for (const { path, contentType, body } of files)
    app.get(path, { config: { access: "open", rateLimit: false } }, (_request, reply) =>
      reply.headers(HEADERS).type(contentType).send(body),
    );
}
