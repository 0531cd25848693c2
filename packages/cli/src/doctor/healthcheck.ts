import type { Check } from "@quorate/api";
import { certificateRefusal, fetchTrusting, type ServerTrust } from "@quorate/http/trust";
import { proxyAdvice } from "@quorate/ports";
import { command, flag, toggle } from "../shell/command.ts";
import { exitCodeIf, usageError } from "../shell/failure.ts";
import { addressIn, findConfigFile, ownApiUrl, peekConfig } from "../shell/find-tokens.ts";
import { trustFor } from "../shell/find-trust.ts";
import { apiUrlFrom, type Env, NODE, SUBMITTER } from "../shell/options.ts";
import { UNVERIFIED } from "./own-api.ts";

const TIMEOUT_MS = 5_000;

/**
 * Reports a process's liveness or readiness through the exit code, for containers that lack curl.
 */
const healthcheck = command({
  inputs: {
    node: NODE,
    submitter: SUBMITTER,
    config: flag(
      "-c, --config <file>",
      "ask the process that this configuration describes [QUORATE_CONFIG]",
    ),
    ready: toggle("--ready", "check readiness instead, and print each failing check"),
  },
  examples: ["quorate healthcheck", "quorate healthcheck --node http://127.0.0.1:7701 --ready"],
  notes: `Without a URL it asks the process of QUORATE_CONFIG's file, or else of node.json here.
In a Dockerfile: HEALTHCHECK CMD ["quorate", "healthcheck"]. A process that waits for etcd is live, but
not ready. A restart would not help it, so a container's check should not use --ready.`,
  run: async ({ node, submitter, config, ready }, out) => {
    if (node && submitter) throw usageError("give --node or --submitter, not both");
    if (config !== undefined && (node || submitter))
      throw usageError("give --config or a URL, not both");
    const given = node ?? submitter;
    const base = (given ?? configuredUrl(process.env, config)).replace(/\/+$/, "");
    const trust = given === undefined ? UNVERIFIED : trustFor(given, process.env);
    const { ok, detail } = await askHealth(base, ready ? "/ready" : "/health", trust);
    out.answer({ ok, url: base, detail }, ok ? `ok: ${detail}` : null);
    if (!ok && !out.json) out.note(`${out.style.bad("not ok:")} ${detail}`);
    return exitCodeIf(ok);
  },
});

export const COMMANDS = { healthcheck };

interface Health {
  readonly ok: boolean;
  readonly detail: string;
  /** The process is ready, but an advisory check fails. */
  readonly hasWarnings?: boolean;
  /** The checks in the `/ready` response, if the process answered. */
  readonly checks?: readonly Check[];
}

/** Queries a process's `/health` or `/ready`. Never rejects. */
export async function askHealth(
  base: string,
  path: "/health" | "/ready",
  trust?: ServerTrust,
): Promise<Health> {
  const send = trust === undefined ? fetch : fetchTrusting(trust);
  try {
    const response = await send(`${base}${path}`, { signal: AbortSignal.timeout(TIMEOUT_MS) });
    const answer: Record<string, unknown> = Object(await response.json());
    const { status, ready, reasons } = answer;
    // Check the body too, because another program on this port may answer 200 to any request.
    const isOurs = path === "/health" ? status === "ok" : ready !== undefined;
    if (!isOurs) return { ok: false, detail: `the server at ${base} is not Quorate` };
    const checks = [answer["checks"] ?? []].flat().map(checkOf);
    const failing = checks.filter(({ ok }) => !ok).map(({ name }) => `"${name}"`);
    const fail =
      failing.length === 1 ? `check ${failing[0]} fails` : `checks ${failing.join(", ")} fail`;
    const but = failing.length === 0 ? "" : `, but its ${fail}`;
    if (response.ok)
      return {
        ok: true,
        detail: path === "/health" ? "it serves" : `it is ready${but}`,
        hasWarnings: failing.length > 0,
        checks,
      };
    const why = Array.isArray(reasons) ? reasons.map(String).join("; ") : `HTTP ${response.status}`;
    return { ok: false, detail: why, checks };
  } catch (error) {
    const refusal = certificateRefusal(error);
    if (refusal !== null)
      return { ok: false, detail: `the certificate of ${base} is refused (${refusal})` };
    const late = error instanceof Error && error.name === "TimeoutError";
    const detail = late ? `${base} does not answer in time` : `nothing answers at ${base}`;
    return { ok: false, detail: detail + proxyAdvice(base, process) };
  }
}

function checkOf(listed: unknown): Check {
  const { name, ok, detail = "" }: Record<string, unknown> = Object(listed);
  return { name: String(name), ok: ok !== false, detail: String(detail) };
}

/**
 * The URL of the configured process's API. The environment overrides the file, as it does for the
 * process itself.
 */
function configuredUrl(env: Env, file: string | undefined): string {
  const usual = env["QUORATE_NODE"] === undefined ? ["node.json"] : [];
  const config = peekConfig(findConfigFile(file, usual) ?? "");
  if (file !== undefined && config === null)
    throw usageError(`${file} is missing, or is not a configuration file`);
  const address = addressIn(config ?? {}, env);
  // The default address may be another process's, whose health says nothing about this one.
  if (file !== undefined && !address.port)
    throw usageError(`${file} has no fixed api.port: set one, or give the URL with --node`);
  return Number.isNaN(address.port) ? apiUrlFrom("node", undefined, env) : ownApiUrl(address);
}
