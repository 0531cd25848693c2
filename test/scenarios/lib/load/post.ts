import { Agent, type RequestOptions, request } from "node:http";
import type { Ballot } from "./open-load.ts";

export interface Answer {
  /** 0: the connection broke, and `body` says how. */
  readonly status: number;
  readonly retryAfterSeconds: number;
  readonly body: string;
}

/** It closes an idle connection before the node does, or a request could be lost on it. */
export const keepAliveAgent = (): Agent =>
  new Agent({ keepAlive: true, maxFreeSockets: 500, timeout: 3_000 });

export function requestTo({ url, token }: Ballot, path: string, agent: Agent): RequestOptions {
  const { hostname: host, port } = new URL(url);
  const headers = { "content-type": "application/json", authorization: `Bearer ${token}` };
  return { host, port, path, headers, method: "POST", agent };
}

/** Posts a text. A load shares the cores with the nodes, and `fetch` costs much more. */
export function post(options: RequestOptions, sent: string): Promise<Answer> {
  return new Promise((resolve) => {
    const broken = (error: Error): void =>
      resolve({ status: 0, retryAfterSeconds: 0, body: error.message });
    const outgoing = request(options, (response) => {
      let body = "";
      response.setEncoding("latin1").on("error", broken);
      response.on("data", (text: string) => (body += text));
      response.on("end", () => {
        const status = response.statusCode ?? 0;
        resolve({ status, retryAfterSeconds: Number(response.headers["retry-after"]), body });
      });
    });
    outgoing.on("error", broken).end(sent);
  });
}
