import { err, ok, type Result } from "@quorate/core";
import { AMBIGUOUS_PASSWORD, percentDecoded } from "./http-url.ts";

/**
 * The level of TLS verification. `encrypted` accepts any certificate, and `ca` accepts one from a
 * known authority for any host name.
 */
export type PostgresTls = "off" | "encrypted" | "ca" | "full";

/** A parsed connection URL. Parts that the URL omits are null. */
export interface PostgresAddress {
  /** The hosts in the order in which they are tried. If empty, the client's default is used. */
  readonly hosts: readonly { readonly host: string; readonly port: number | null }[];
  readonly database: string | null;
  readonly user: string | null;
  readonly password: string | null;
  readonly tls: PostgresTls | null;
  /** Whether to start TLS immediately, without PostgreSQL's negotiation. */
  readonly directTls: boolean;
  /** PostgreSQL's `options` start-up parameter. Some providers use it to select the database. */
  readonly options: string | null;
  readonly applicationName: string | null;
}

const HOST = String.raw`(?:[\w.%-]+|\[[\da-f:.%]+\])(?::\d{1,5})?`;
// The credentials end at the first @ that is followed by a host, because passwords are often not
// percent-encoded.
const POSTGRES_URL = new RegExp(
  String.raw`^postgres(?:ql)?://(?:(.*?)@)??(${HOST}(?:,${HOST})*)?(?:/([^?@]*))?(?:\?(.*))?$`,
  "i",
);

/**
 * Maps `sslmode` to a TLS level. `allow` and `prefer` map to null, which leaves the choice to
 * Quorate's own TLS settings.
 */
const TLS: ReadonlyMap<string | null, PostgresTls | null> = new Map([
  [null, null],
  ["disable", "off"],
  ["allow", null],
  ["prefer", null],
  ["require", "encrypted"],
  ["no-verify", "encrypted"],
  ["verify-ca", "ca"],
  ["verify-full", "full"],
]);

const BY_STRICTNESS: readonly (PostgresTls | null)[] = ["off", null, "encrypted", "ca", "full"];

/**
 * URL parameters that name files, mapped to the settings to use instead. Those settings check a key
 * file's permissions.
 */
const FILES = { sslrootcert: "caFile", sslcert: "certFile", sslkey: "keyFile" } as const;

const WRITABLE: ReadonlySet<string | null> = new Set([null, "any", "read-write", "primary"]);

/** Parameters whose value is free text, and so may hold an @. */
const TEXT_PARAMETER = /^(?:user|(?:ssl)?password|dbname|host|options|\w*application_name)=/;

/**
 * Parses a connection URL as libpq does, including several hosts, `sslmode`, `options` and
 * `target_session_attrs`. The other security parameters, such as `channel_binding`, are enforced for
 * each connection, and are not part of the result. An error message contains no secrets.
 */
export function parsePostgresUrl(text: string): Result<PostgresAddress, string> {
  const found = POSTGRES_URL.exec(text.trim());
  if (found === null)
    return err(
      "must be a URL such as postgres://user@host:5432/database; in a password write special characters percent-encoded, such as %40 for @ and %3A for : (it is not shown)",
    );
  const [, userInfo = "", authority = "", path = "", query = ""] = found;
  // Detect an unencoded password as in user:a@b?c@host. Its "b" would be taken for the host, and
  // leak into logs and DNS queries.
  const hasStrayAt = query
    .split("&")
    .some((parameter) => parameter.includes("@") && !TEXT_PARAMETER.test(parameter));
  if (hasStrayAt && `${userInfo}${authority}`.includes(":")) return err(AMBIGUOUS_PASSWORD);
  const parameters = new URLSearchParams(query);
  const given = (name: string): string | null => parameters.get(name) || null;
  const trustsSystem = given("sslrootcert") === "system";
  for (const [name, setting] of Object.entries(FILES))
    if (given(name) !== null && !(name === "sslrootcert" && trustsSystem))
      return err(`holds ${name}: set postgres.${setting} instead`);
  if (!WRITABLE.has(given("target_session_attrs")))
    return err("asks for a standby by target_session_attrs, but the submitter writes");
  const mode = tlsOf(parameters);
  if (mode === undefined)
    return err("holds an unknown sslmode: disable, require, verify-ca and verify-full are known");
  const [, user = "", password = ""] = /^([^:]*):?(.*)$/s.exec(userInfo) ?? [];
  return ok({
    hosts: given("host") === null ? hostsIn(authority) : hostsFrom(given("host"), given("port")),
    database: given("dbname") ?? (percentDecoded(path) || null),
    user: given("user") ?? (percentDecoded(user) || null),
    password: given("password") ?? (percentDecoded(password) || null),
    tls: trustsSystem || ["1", "true"].includes(given("ssl") ?? "") ? "full" : mode,
    directTls: given("sslnegotiation") === "direct",
    options: given("options"),
    applicationName: given("application_name"),
  });
}

/** A connection URL's parameters. Empty if the text is not such a URL. */
export function postgresParameters(text: string): URLSearchParams {
  return new URLSearchParams(POSTGRES_URL.exec(text.trim())?.[4]);
}

/**
 * The TLS level of `sslmode` and its old form `requiressl`, or undefined for an unknown mode. Of
 * repeated modes libpq takes the last, and earlier releases took the first. The stricter one is used.
 */
function tlsOf(parameters: URLSearchParams): PostgresTls | null | undefined {
  const first = TLS.get(parameters.get("sslmode") || null);
  let last = first;
  for (const [name, value] of parameters) {
    if (name === "sslmode") last = TLS.get(value || null);
    if (name === "requiressl" && value.startsWith("1")) last = "encrypted";
  }
  if (first === undefined || last === undefined) return undefined;
  return BY_STRICTNESS.indexOf(last) > BY_STRICTNESS.indexOf(first) ? last : first;
}

function hostsIn(authority: string): PostgresAddress["hosts"] {
  return authority
    .split(",")
    .filter((one) => one !== "")
    .map((one) => {
      const [, host = "", port] = /^(.*?)(?::(\d+))?$/.exec(one) ?? [];
      const bare = host.replace(/^\[(.*)\]$/, "$1");
      return { host: percentDecoded(bare), port: port === undefined ? null : Number(port) };
    });
}

/**
 * Parses the `host` and `port` parameters, which give either one port for all hosts or one port for
 * each.
 */
function hostsFrom(hosts: string | null, ports: string | null): PostgresAddress["hosts"] {
  const all = ports?.split(",") ?? [];
  return (hosts?.split(",") ?? []).map((host, at) => {
    const port = all.length > 1 ? all[at] : all[0];
    return { host, port: Number(port ?? 0) || null };
  });
}
