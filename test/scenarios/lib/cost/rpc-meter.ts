import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { quantity, readQuantity } from "../json-rpc.ts";
import type { ScenarioContext } from "../scenario.ts";

const ENDPOINTS = 3;
/** Anvil's own final block is 64 behind its head, so nothing would become final in a short run. */
const FINAL_DEPTH = 2n;

export interface RpcCall {
  readonly process: string;
  readonly chain: string;
  readonly method: string;
}

/** A proxy that gives each process its own endpoints of a chain, and records every call. */
export class RpcMeter {
  readonly calls: RpcCall[] = [];
  /** By an endpoint's path. */
  readonly #routes = new Map<string, { process: string; chain: string; upstream: string }>();
  readonly #server = createServer((request, response) => {
    json(request)
      .then((body) => this.#forward(request.url, body))
      .then((text) => response.writeHead(200, { "content-type": "application/json" }).end(text))
      .catch(() => response.destroy());
  });

  static async start(context: ScenarioContext): Promise<RpcMeter> {
    const meter = new RpcMeter();
    const server = meter.#server;
    await once(server.listen(0, "127.0.0.1"), "listening");
    context.atEnd(async () => server.close().closeAllConnections());
    return meter;
  }

  /** Three endpoints of the chain at `upstream`, whose calls count for `process`. */
  endpoints(process: string, chain: string, upstream: string): string[] {
    const { port } = this.#server.address() as AddressInfo;
    return Array.from({ length: ENDPOINTS }, (_, index) => {
      const path = `/${process}/${chain}/${index + 1}`;
      this.#routes.set(path, { process, chain, upstream });
      return `http://127.0.0.1:${port}${path}`;
    });
  }

  async #forward(path: string, call): Promise<string> {
    const { process, chain, upstream } = this.#routes.get(path);
    this.calls.push({ process, chain, method: call.method });
    let body = JSON.stringify(call);
    if (body.includes('"finalized"')) {
      const head = await readQuantity(upstream, "eth_blockNumber", []);
      const final = quantity(head > FINAL_DEPTH ? head - FINAL_DEPTH : 0n);
      body = body.replaceAll('"finalized"', `"${final}"`);
    }
    const headers = { "content-type": "application/json" };
    return await (await fetch(upstream, { method: "POST", headers, body })).text();
  }
}
