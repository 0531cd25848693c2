import { parseEvmAddress } from "@quorate/core";
import { withoutBrackets } from "@quorate/ports";
import { z } from "zod";
import { FIELDS } from "../schemas.ts";

const { finality, httpUrl, log, parsed, path, urlWithoutPassword, whole } = FIELDS;

const chainId = whole(1, Number.MAX_SAFE_INTEGER);

/** Credentials, a fragment or a final slash make no second endpoint. */
function endpointOf(text: string): string {
  const url = URL.parse(text);
  return url === null ? text : `${url.origin}${url.pathname.replace(/\/$/, "")}${url.search}`;
}

const source = z
  .strictObject({
    rpcUrls: z
      .array(httpUrl)
      .min(1, { message: "is missing" })
      .refine((urls) => new Set(urls.map(endpointOf)).size === urls.length, {
        message: "names an endpoint twice, which would count twice",
      })
      .meta({ help: "endpoints of the source chain, best three of different providers" }),
    quorum: whole(1, 100)
      .optional()
      .meta({ help: "how many endpoints must give the same answer. If unset, more than half" }),
    chainId: chainId.meta({ help: "the source chain's id; another chain is refused" }),
    address: parsed(parseEvmAddress).meta({ help: "the contract that emits the event" }),
    event: z
      .string()
      .meta({ help: "the event's signature, such as Deposit(address indexed to, uint256 amount)" }),
    startBlock: whole(0, Number.MAX_SAFE_INTEGER).meta({
      help: "the first block whose events count, usually that of the contract's deployment",
    }),
    finality: finality.meta({
      help: "when a block counts as final: finalized, safe, or a number of confirmations",
    }),
    pollMs: whole(50, 60_000)
      .default(2_000)
      .meta({ help: "how often a new final block is looked for" }),
    timeoutMs: whole(100, 120_000).default(10_000).meta({ help: "one request to an endpoint" }),
    rangeBlocksMax: whole(1, 1_000_000).default(10_000).meta({
      help: "the most blocks in one eth_getLogs; a provider's lower limit is found by trying",
    }),
    recheckMs: whole(0, 86_400_000).default(600_000).meta({
      help: "the least time until a block is read a second time, for omitted logs; 0 turns that off",
    }),
  })
  .refine(
    ({ quorum, rpcUrls }) =>
      quorum === undefined || (2 * quorum > rpcUrls.length && quorum <= rpcUrls.length),
    {
      path: ["quorum"],
      message: "must be more than half of source.rpcUrls, and at most all",
    },
  );

/** The settings of `quorate observe`. */
export const observerSchema = z.strictObject({
  node: z
    .strictObject({
      url: urlWithoutPassword
        .prefault("http://127.0.0.1:7701")
        .meta({ help: "the API of this trustee's node" }),
      tokenFile: path
        .default("vote.token")
        .meta({ help: "file with a token of that node, with the role vote" }),
    })
    .prefault({}),
  source,
  destination: z.strictObject({
    chainId: chainId.meta({ help: "the id of the cluster's chain" }),
    consumer: parsed(parseEvmAddress).meta({ help: "the contract there that acts on the results" }),
  }),
  stateFile: path
    .default("observer.db")
    .meta({ help: "the cursor and the events; it needs no backup" }),
  api: z
    .strictObject({
      host: z
        .string()
        .overwrite(withoutBrackets)
        .default("127.0.0.1")
        .meta({ help: "address for /health, /ready and /metrics" }),
      port: whole(0, 65_535).default(0).meta({ help: "its port; 0 picks a free one" }),
    })
    .prefault({}),
  log,
});

export type ObserverSettings = z.output<typeof observerSchema>;
