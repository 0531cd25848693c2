/**
 * Keeps one URL for each RPC endpoint, so that no endpoint counts twice towards a quorum. URLs that
 * differ only in credentials, a fragment or a trailing slash name the same endpoint. The last one is kept.
 */
export function distinctEndpoints(urls: readonly string[]): string[] {
  return [...new Map(urls.map((url) => [identityOf(url), url])).values()];
}

function identityOf(text: string): string {
  const url = URL.parse(text);
  return url === null ? text : `${url.origin}${url.pathname.replace(/\/$/, "")}${url.search}`;
}
