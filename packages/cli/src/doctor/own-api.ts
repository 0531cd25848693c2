import { probe } from "./check.ts";

const TIMEOUT_MS = 3_000;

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
