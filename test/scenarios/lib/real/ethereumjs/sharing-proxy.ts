import { serve } from "../../../../kit/serve.ts";
import type { BlockBuilder } from "./block-builder.ts";

const JSON_TYPE = { "content-type": "application/json" };

/**
 * The client is too slow for the polls of a whole bridge. Behind this endpoint, equal reads at one
 * head share one of the client's answers. No answer is changed.
 */
export function startSharingProxy(rpcUrl: string, blocks: BlockBuilder): ReturnType<typeof serve> {
  const answers = new Map<string, Promise<object>>();
  let { head } = blocks;
  const forward = async (body: string): Promise<object> =>
    JSON.parse(await (await fetch(rpcUrl, { method: "POST", headers: JSON_TYPE, body })).text());
  const ask = async (body: string): Promise<object> => {
    const { id, method, params } = JSON.parse(body);
    const read = JSON.stringify([method, params]);
    if (method === "eth_sendRawTransaction" || read.includes('"pending"'))
      return await forward(body);
    if (head !== blocks.head) answers.clear();
    head = blocks.head;
    const answer = answers.get(read) ?? forward(body);
    answers.set(read, answer);
    return { ...(await answer), id };
  };
  return serve(async (body, response) => {
    const answer = JSON.stringify(await ask(body));
    response.writeHead(200, JSON_TYPE).end(answer);
  });
}
