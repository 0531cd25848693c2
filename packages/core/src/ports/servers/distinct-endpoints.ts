import { isLoopback } from "./plain-text.ts";

/**
 * Keeps one URL for each provider, so that none counts twice towards a quorum. A provider is an
 * origin, because one provider's URLs differ in their API keys. The last URL of each is kept.
 */
export function distinctEndpoints(urls: readonly string[]): string[] {
  return [...new Map(urls.map((url) => [providerOf(url), url])).values()];
}

/**
 * Whether one provider on another machine would decide alone what the chain holds, although the
 * operator has not chosen to trust it.
 * @param quorum 1 if the operator trusts a sole provider
 */
export function lacksSecondProvider(urls: readonly string[], quorum?: number): boolean {
  const [sole, second] = distinctEndpoints(urls);
  if (sole === undefined || second !== undefined || quorum === 1) return false;
  return !isLoopback(URL.parse(sole)?.hostname ?? "");
}

/** On loopback each path counts, because a local proxy may put several providers behind one port. */
function providerOf(text: string): string {
  const url = URL.parse(text);
  if (url === null) return text;
  // A final dot names the same host.
  url.hostname = url.hostname.replace(/\.$/, "");
  if (!isLoopback(url.hostname)) return url.origin;
  return `${url.origin}${url.pathname.replace(/\/$/, "")}${url.search}`;
}
