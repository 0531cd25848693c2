import { type NodeSettings, readSecret } from "@quorate/settings";
import { readTokensFile, roleOfToken } from "@quorate/telemetry/api-tokens";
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

/** A node that names a submitter and a token for it starts only with one that may just read. */
export async function checkSubmitterToken({
  url,
  tokenFile,
}: NodeSettings["submitter"]): Promise<readonly DoctorCheck[]> {
  if (url === undefined || tokenFile === undefined) return [];
  const role = await probe(async () => roleOfToken(readSecret(tokenFile, "token file")));
  if (role.ok && role.value === "read") return [check("submitter token", "ok", tokenFile)];
  const problem = role.ok ? `${tokenFile} holds no token with the role read` : role.problem;
  const advice = "get one from the submitter's operator, or leave submitter.url out";
  return [check("submitter token", "fail", problem, advice)];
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
