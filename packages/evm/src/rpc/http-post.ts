import { request as requestHttp } from "node:http";
import { request as requestHttps } from "node:https";
import { pipeline } from "node:stream";
import { createUnzip } from "node:zlib";

export interface HttpAnswer {
  readonly status: number;
  readonly location: string | null;
  /** The decompressed body. Ending the iteration early closes the connection. */
  readonly body: AsyncIterable<Uint8Array>;
}

/** TLS certificates and key in PEM format. `ca` replaces the system's certificate authorities. */
export interface TlsFiles {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
}

/** Sends one POST request, without following redirects. The signal also aborts reading the body. */
export type HttpPost = (
  url: string,
  request: {
    headers: Record<string, string>;
    body: string;
    signal: AbortSignal;
    tls?: TlsFiles | undefined;
  },
) => Promise<HttpAnswer>;

/**
 * Uses Node's `http` module instead of `fetch`, whose first call compiles a WebAssembly parser.
 * That would take a third of a node's start-up time.
 */
export const httpPost: HttpPost = (url, { headers, body, signal, tls }) =>
  new Promise((resolve, reject) => {
    const request = url.startsWith("https:") ? requestHttps : requestHttp;
    let isAnswered = false;
    const sent = request(url, { method: "POST", headers, signal, ...tls }, (response) => {
      isAnswered = true;
      const isPacked = /gzip|deflate/i.test(response.headers["content-encoding"] ?? "");
      resolve({
        status: response.statusCode ?? 0,
        location: response.headers.location ?? null,
        // An error of either stream reaches the reader.
        body: isPacked ? pipeline(response, createUnzip(), () => {}) : response,
      });
    });
    sent
      .on("error", (error: NodeJS.ErrnoException) => {
        // Retry if the server closed an idle keep-alive connection just as it was reused. That
        // socket is discarded, so the retry uses another.
        if (isAnswered || !sent.reusedSocket || error.code !== "ECONNRESET") reject(error);
        else resolve(httpPost(url, { headers, body, signal, tls }));
      })
      // After "101 Switching Protocols" there is neither a response nor an error.
      .on("close", () => reject(new Error("the connection closed without an answer")))
      .end(body);
  });
