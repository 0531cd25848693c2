import { mayHoldCredential, plainTextRefusal } from "@quorate/core/ports";
import { type HttpTransport, http } from "viem";

/**
 * viem's transport for an endpoint's URL. If the URL may hold a key, it must not be plain HTTP
 * beyond this machine, and no redirect is followed.
 * @throws Error that names the host, and what to do
 */
export function httpTransport(url: string): HttpTransport {
  if (!mayHoldCredential(url)) return http(url);
  // A browser has no `process`.
  const refusal = plainTextRefusal("the endpoint's key", url, globalThis.process?.env ?? {});
  if (refusal !== null) throw new Error(refusal);
  return http(url, { fetchOptions: { redirect: "error" } });
}
