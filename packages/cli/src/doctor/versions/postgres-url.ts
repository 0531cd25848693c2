import { type PostgresAddress, parsePostgresUrl, postgresParameters } from "@quorate/core/ports";
import type { Env } from "../../shell/options.ts";
import { type DoctorCheck, verdicts } from "../check.ts";

type Hosts = PostgresAddress["hosts"];

const { warn } = verdicts("postgres.url");

/** Warns if this release reads a URL differently from 0.6.0, so that an upgrade moves the connection. */
export function checkPostgresUrl(url: string, env: Env): DoctorCheck[] {
  return [...checkPorts(url, env), ...checkPlusSigns(url), ...checkRepeats(url)];
}

function checkPorts(url: string, env: Env): DoctorCheck[] {
  const describe = (hosts: Hosts): string =>
    (hosts.length === 0 ? [{ host: "", port: null }] : hosts)
      .map(({ host, port }) => `${host || "the default host"}:${port ?? (env["PGPORT"] || 5432)}`)
      .join(", ");
  const now = describe(hostsOf(url));
  const before = describe(formerHostsOf(withoutRepeats(url)));
  if (now === before) return [];
  return [
    warn(
      `this release connects to ${now}, but 0.6.0 and older connect to ${before}`,
      "before you upgrade, write the server that holds the cluster's tables as HOST:PORT, without the parameters host and port",
    ),
  ];
}

function hostsOf(url: string): Hosts {
  const parsed = parsePostgresUrl(url);
  return parsed.ok ? parsed.value.hosts : [];
}

/** 0.6.0 took host and port either both from the parameters, or both from before the path. */
function formerHostsOf(url: string): Hosts {
  const parameters = postgresParameters(url);
  if (parameters.get("host"))
    return parameters.get("port") ? hostsOf(url) : hostsOf(url).map(withDefaultPort);
  const written = hostsOf(url.replace(/(?<=[?&])port=[^&]*/g, ""));
  return written.length === 0 && parameters.get("hostaddr") ? hostsOf(url) : written;
}

const withDefaultPort = ({ host }: Hosts[number]): Hosts[number] => ({ host, port: null });

/** 0.6.0 took the first of a repeated parameter. */
function withoutRepeats(url: string): string {
  const seen = new Set<string>();
  return url.replace(/(?<=[?&])([^=&?]+)=[^&]*/g, (parameter: string, name: string) => {
    if (seen.has(name)) return "";
    seen.add(name);
    return parameter;
  });
}

/** `checkPorts` covers host and port. Repeated security parameters are read as they were. */
const REPEATABLE = ["dbname", "user", "password", "options", "application_name", "sslnegotiation"];

function checkRepeats(url: string): DoctorCheck[] {
  const parameters = postgresParameters(url);
  const changed = REPEATABLE.filter(
    (name) => (parameters.getAll(name).at(-1) ?? null) !== parameters.get(name),
  );
  if (changed.length === 0) return [];
  return [
    warn(
      `this release takes the last ${changed.join(" and ")} in the URL, but 0.6.0 and older take the first`,
      "before you upgrade, keep only the first",
    ),
  ];
}

function checkPlusSigns(url: string): DoctorCheck[] {
  const now = postgresParameters(url);
  const before = postgresParameters(url.replaceAll("+", "%20"));
  const changed = [...now.keys()].filter((name) => now.get(name) !== before.get(name));
  if (changed.length === 0) return [];
  return [
    warn(
      `this release keeps the + in ${changed.join(" and ")}, but 0.6.0 and older read it as a space`,
      "write %2B for a plus sign, or %20 for a space",
    ),
  ];
}
