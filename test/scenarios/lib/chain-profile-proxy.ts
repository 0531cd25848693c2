import { askRpc } from "@quorate/dev/servers";
import type { ChainProfile } from "../../e2e/matrix/profiles/chain-profile.ts";
import { profileEndpoint } from "../../e2e/matrix/profiles/profile-endpoint.ts";
import { refusal } from "../../e2e/matrix/profiles/refusal.ts";
import { serve } from "../../kit/serve.ts";
import type { ProfileBlocks } from "./chain-profile-blocks.ts";
import { isRecord } from "./json-rpc.ts";

/** An HTTP endpoint before Anvil that behaves as a profile says. */
export async function startProxy(profile: ChainProfile, blocks: ProfileBlocks) {
  const ask = async (method: string, ...params: unknown[]): Promise<unknown> => {
    const answer = await askRpc(blocks.anvil.rpcUrl, method, params, AbortSignal.timeout(10_000));
    if (answer === null) throw new Error("Anvil does not answer");
    if (isRecord(answer.error)) throw refusal(answer.error);
    return answer.result ?? null;
  };
  const { reply, refused, setOutage } = profileEndpoint(profile, { head: blocks.head, ask });
  const server = await serve(async (request, response) => {
    const { status, body } = await reply(request);
    response.writeHead(status, { "content-type": "application/json" }).end(body);
  });
  return { ...server, refused, setOutage };
}
