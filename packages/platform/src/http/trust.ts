import type { IncomingMessage } from "node:http";
import { type RequestOptions, request as requestHttps } from "node:https";
import { Readable } from "node:stream";

/** Which certificates a client accepts from an HTTPS server, in place of the system's CAs. */
export type ServerTrust = Pick<
  RequestOptions,
  "ca" | "allowPartialTrustChain" | "checkServerIdentity" | "rejectUnauthorized"
>;

/** Accepts the server that holds this certificate's key, whatever name it is reached by. */
export function trustOnly(certificate: string): ServerTrust {
  // The file may go on with the issuers' certificates, which also vouch for other servers.
  const [own] = /-----BEGIN CERTIFICATE-----[^]*?-----END CERTIFICATE-----/.exec(certificate) ?? [];
  return { ca: [own ?? ""], allowPartialTrustChain: true, checkServerIdentity: () => undefined };
}

/**
 * A `fetch` that verifies HTTPS servers by `trust`, for which the built-in one has no option. It
 * follows no redirect.
 */
export function fetchTrusting(trust: ServerTrust): typeof fetch {
  return async (input, init) => {
    const request = new Request(input, init);
    if (!request.url.startsWith("https:")) return await fetch(input, init);
    const { url, method } = request;
    const signal = init?.signal ?? request.signal;
    const headers = Object.fromEntries(request.headers);
    const body = Buffer.from(await request.arrayBuffer());
    const answer = await new Promise<IncomingMessage>((resolve, reject) => {
      requestHttps(url, { ...trust, method, headers, signal }, resolve)
        // Fail as the built-in `fetch` does, so that callers need only one way to read its errors.
        .on("error", (cause) =>
          reject(signal.aborted ? signal.reason : new TypeError("fetch failed", { cause })),
        )
        .end(body);
    });
    return new Response(Readable.toWeb(answer), {
      status: answer.statusCode ?? 0,
      headers: Object.entries(answer.headers).map(([name, value]) => [name, String(value)]),
    });
  };
}

/** The code with which TLS refused a server's certificate. Null for any other failed request. */
export function certificateRefusal(error: unknown): string | null {
  const { code, cause } = Object(error);
  const text = String(code ?? Object(cause).code);
  return /CERT|UNABLE_TO_VERIFY_LEAF/.test(text) ? text : null;
}
