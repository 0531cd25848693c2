// The source of the headers that this process sends to its endpoints. It is process-wide, like a
// proxy setting, so that every client of an endpoint sends its key. The transport imports only this
// file, which needs no file system.

export interface HeaderSource {
  /** The headers for an endpoint, by their lower-case names. Never throws. */
  headersFor(url: string): Readonly<Record<string, string>>;
}

let current: HeaderSource | null = null;

export function setHeaderSource(source: HeaderSource | null): void {
  current = source;
}

export const headerSource = (): HeaderSource | null => current;

/** Whether this process sends a header to an endpoint. */
export const hasRpcHeaders = (url: string): boolean =>
  Object.keys(current?.headersFor(url) ?? {}).length > 0;
