const TOKEN_KEY = "quorate-token";

/** The form of a token that the API accepts. A header with other characters can't even be sent. */
const TOKEN = /^[\w.~+/=-]{1,200}$/;

/**
 * The API token. It is kept in `sessionStorage`, so it belongs to this tab and is deleted when the
 * tab closes.
 */
export const token = {
  get: (): string | null => tokenIn(sessionStorage.getItem(TOKEN_KEY) ?? ""),
  set: (text: string): void => sessionStorage.setItem(TOKEN_KEY, text),
  forget: (): void => sessionStorage.removeItem(TOKEN_KEY),
};

/**
 * The token in pasted text, or null if there is none. The text may be a whole link, and may have
 * the invisible characters that chat programs and editors add.
 */
export function tokenIn(pasted: string): string | null {
  const visible = pasted.replaceAll(/[\s\p{C}]/gu, "");
  const text = /[#?&]token=([^&]*)/.exec(visible)?.[1] ?? visible;
  return TOKEN.test(text) ? text : null;
}

/** Removes every token from a text that is about to become part of the page's address. */
export const withoutTokens = (text: string): string =>
  text.replaceAll(/qrt_(?:read|vote|operate)_[\w-]{20,}/g, "");

/**
 * Stores the token from a `#token=…` link, and removes it from the address bar. Links carry it in
 * the URL fragment, which browsers never send to a server. A page without TLS on another machine
 * drops the token, and asks before it sends one.
 * @returns whether the address had a token
 */
export function takeLinkedToken(): boolean {
  const parameter = /[#?&]token=([^&]*)/.exec(location.hash);
  if (parameter === null) return false;
  const linked = /^[\w.~+/=-]+/.exec(parameter[1] ?? "")?.[0];
  if (isSecureContext && linked !== undefined) token.set(linked);
  const rest = location.hash.replace(/(?<=[#?&])token=[^&]*&?/, "").replace(/[#?&]$/, "");
  history.replaceState(null, "", location.pathname + rest);
  return true;
}
