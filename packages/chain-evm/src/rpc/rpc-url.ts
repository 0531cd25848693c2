import { percentDecoded, splitCredentials } from "@quorate/ports";

const SECRET_CHARS_MIN = 6;
/** A part of a secret that is shown must be shorter. */
const PIECE_CHARS = 8;

/**
 * Takes an endpoint's URL apart: what to fetch, without credentials; the header for those; host and
 * port as a label, which alone may be logged; and a redactor of all its secret parts.
 * @throws TypeError when it is no http(s) URL; the message does not hold the URL.
 */
export function parseRpcUrl(input: string) {
  if (!/^https?:$/.test(URL.parse(input)?.protocol ?? "")) {
    throw new TypeError(
      "an RPC endpoint must be an http:// or https:// URL (it is not shown: it may hold a key)",
    );
  }
  const { url, credentials } = splitCredentials(input);
  const { name = "", password = "" } = credentials ?? {};
  const authorization =
    credentials && `Basic ${Buffer.from(`${name}:${password}`).toString("base64")}`;
  const parts = [...url.pathname.split("/"), ...url.search.slice(1).split(/[&=]/)];
  const redact = createRedactor([name, password, ...parts]);
  return { url: url.href, authorization, label: url.host, redact };
}

/**
 * Takes secrets out of a text, in whatever case, percent-encoded or not, and also parts of long ones: servers quote the
 * beginning of a key that they refuse. What is shorter than six characters is no secret.
 */
export function createRedactor(secrets: readonly string[]): (text: string) => string {
  const pieces = new Map<number, Set<string>>();
  for (const secret of secrets.flatMap((one) => [one, percentDecoded(one)]).map(lowerCased)) {
    if (secret.length < SECRET_CHARS_MIN) continue;
    // What has no digit may be a network's name, and parts of that are words that errors need.
    const isKey = secret.length >= 2 * PIECE_CHARS && /\d/.test(secret);
    const size = isKey ? PIECE_CHARS : secret.length;
    const known = pieces.get(size) ?? new Set();
    for (let at = 0; at + size <= secret.length; at++) known.add(secret.slice(at, at + size));
    pieces.set(size, known);
  }
  return (text) => {
    const lower = lowerCased(text);
    let shown = "";
    let hiddenTo = 0;
    for (let at = 0; at < text.length; at++) {
      const before = hiddenTo;
      for (const [size, known] of pieces)
        if (known.has(lower.slice(at, at + size))) hiddenTo = Math.max(hiddenTo, at + size);
      if (at >= hiddenTo) shown += text.charAt(at);
      else if (at >= before) shown += "[redacted]";
    }
    return shown;
  };
}

/** ASCII only, so that every character keeps its place. */
function lowerCased(text: string): string {
  return text.replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase());
}
