import { err, ok, type Result } from "@quorate/core";

/** As people write it without a scheme. A port is needed: any word would be a host's name otherwise. */
const WITHOUT_SCHEME = /^(?:[^/?#\s]*@)?(?:[\w.-]+|\[[\da-f:.]+\]):\d{1,5}(?:[/?#].*)?$/i;

export const AMBIGUOUS_PASSWORD =
  "has an @ after its host, so it is unclear where the password ends: write special characters percent-encoded, such as %40 for @, %2F for /, %3F for ? and %23 for # (the URL is not shown)";

export interface Credentials {
  readonly name: string;
  readonly password: string;
}

/**
 * An http(s) address in its normal form, out of any usual spelling: capitals, spaces around it, a slash at the end, or no
 * scheme, which means http. A user and a password stay in it. The problem is a sentence without the address.
 */
export function parseHttpUrl(text: string): Result<string, string> {
  const trimmed = text.trim();
  const whole = WITHOUT_SCHEME.test(trimmed) ? `http://${trimmed}` : trimmed;
  const url = URL.canParse(whole) ? new URL(whole) : null;
  if (url === null || (url.protocol !== "http:" && url.protocol !== "https:"))
    return err("must be a URL that begins with http:// or https://");
  if (mayShowPassword(whole, url)) return err(AMBIGUOUS_PASSWORD);
  const isBare = url.pathname === "/" && url.search === "" && url.hash === "";
  return ok(isBare ? url.href.slice(0, -1) : url.href);
}

/** Whether a piece of an unencoded password may have been taken for host or port, which are printed. */
function mayShowPassword(text: string, url: URL): boolean {
  if (!`${url.pathname}${url.search}${url.hash}`.includes("@")) return false;
  // As in user:a@b/c@host.
  if (url.username !== "" || url.password !== "") return true;
  // As in user:123/c@host.
  return /^https?:\/\/[\w-]+:/i.test(text) && url.hostname !== "localhost";
}

/** Takes user and password out of an address, for clients that want them apart. */
export function splitCredentials(address: string): {
  readonly url: URL;
  readonly credentials: Credentials | null;
} {
  const url = new URL(address);
  const { username, password } = url;
  url.username = "";
  url.password = "";
  const credentials =
    username === "" && password === ""
      ? null
      : { name: percentDecoded(username), password: percentDecoded(password) };
  return { url, credentials };
}

/** As it stands where it is not encoded after all: passwords hold percent signs. */
export function percentDecoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
