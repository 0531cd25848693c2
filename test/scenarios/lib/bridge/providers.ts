import { randomBytes } from "node:crypto";
import { jsonRpc } from "../json-rpc.ts";
import { reply, startRpcServer } from "../submitter/rpc-server.ts";

export interface Provider {
  readonly url: string;
  /** How often it was asked for the newest block. */
  readonly polls: () => number;
  readonly stop: () => Promise<void>;
}

/** @returns the JSON-RPC answer, without its id */
type AnswerLogs = (logs: readonly object[], blocks: number) => object;

async function startProvider(upstream: string, answerLogs: AnswerLogs): Promise<Provider> {
  let polls = 0;
  const server = await startRpcServer(async (body, response) => {
    const { id, method, params } = Object(body);
    if (params[0] === "latest") polls++;
    const result = await jsonRpc(upstream, method, params);
    if (method !== "eth_getLogs" || !Array.isArray(result)) return reply(response, id, { result });
    const blocks = Number(params[0].toBlock) - Number(params[0].fromBlock) + 1;
    return reply(response, id, answerLogs(result, blocks));
  });
  return { ...server, polls: () => polls };
}

/** An honest provider with a cheap plan. */
export function startLimitedProvider(upstream: string): Promise<Provider> {
  const error = { code: -32600, message: "eth_getLogs is limited to 10 blocks" };
  return startProvider(upstream, (result, blocks) => (blocks > 10 ? { error } : { result }));
}

/** Changes the amounts, invents a deposit, or omits one, in turn. */
export function startWrongProvider(upstream: string): Promise<Provider> {
  const word = (): string => `0x${randomBytes(32).toString("hex")}`;
  let turn = 0;
  return startProvider(upstream, (logs) => {
    if (logs.length === 0) return { result: logs };
    const lies = [
      logs.map((log) => ({ ...log, data: word() })),
      [...logs, { ...logs[0], transactionHash: word() }],
      logs.slice(1),
    ];
    return { result: lies[turn++ % lies.length] };
  });
}
