import { get as getHttp, type IncomingMessage } from "node:http";
import { get as getHttps, type RequestOptions } from "node:https";

/**
 * Sends a GET request, and resolves once the response's headers have arrived. It follows no
 * redirect. `options.timeout` is how long the connection may be idle, in ms.
 *
 * It avoids `fetch`, which can't present a client certificate, and whose loading costs a third of a
 * node's start-up time.
 */
export function httpGet(url: string | URL, options: RequestOptions): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const get = new URL(url).protocol === "https:" ? getHttps : getHttp;
    const request = get(url, options, resolve)
      .on("error", reject)
      // After "101 Switching Protocols" there is neither a response nor an error.
      .on("close", () => reject(new Error("the connection closed without an answer")));
    // The global agent has an idle timeout of its own, which must not end the request.
    if (options.timeout !== undefined)
      request.on("timeout", () => request.destroy(new Error("no answer in time")));
  });
}
