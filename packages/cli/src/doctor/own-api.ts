import { readTokensFile } from "@quorate/telemetry/api-tokens";
import { check, type DoctorCheck, probe } from "./check.ts";

const TIMEOUT_MS = 3_000;

/** A process does not start without a usable list of tokens. */
export function checkTokens(path: string): DoctorCheck {
  try {
    return check("API tokens", "ok", `${readTokensFile(path).length} in ${path}`);
  } catch (error) {
    const problem = error instanceof Error ? error.message : String(error);
    return check("API tokens", "fail", problem, "use the tokens.json that was made with the keys");
  }
}

/** Whether a Quorate process answers at this address. It is asked without a token, for another program may hold the port. */
export async function isQuorateAt(api: {
  readonly host: string;
  readonly port: number;
}): Promise<boolean> {
  const name = api.host === "0.0.0.0" || api.host === "::" ? "127.0.0.1" : api.host;
  const answer = await probe(
    (signal) => fetch(`http://${name}:${api.port}/v1/status`, { method: "HEAD", signal }),
    TIMEOUT_MS,
  );
  return answer.ok && answer.value.headers.get("www-authenticate") === 'Bearer realm="quorate"';
}
