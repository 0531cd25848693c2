import {
  DEFAULT_RETENTION,
  isRecord,
  LIMITS,
  parseBytes32,
  parseClusterId,
  parseEvmAddress,
  parseNodeId,
} from "@quorate/core";
import {
  parseHttpUrl,
  parsePostgresUrl,
  splitCredentials,
  withoutBrackets,
} from "@quorate/core/connections";
import type { FinalityMode } from "@quorate/core/ports";
import { z } from "zod";
import { parsed } from "../files/schema.ts";
import {
  areMarksInOrder,
  NODE_TUNING,
  PUBLISHER_TUNING,
  RETENTION_TUNING,
  SUBMITTER_TUNING,
} from "./tuning.ts";

// The single definition of the node's and the submitter's settings. `help` is a setting's text in
// --help and docs/reference/settings.md, and `flag` is its command-line flag. Environment
// variables, the parsing of text values and that page are all derived from the schemas
// (settings-of.ts).

/** An HTTP URL, normalised. See `parseHttpUrl` for the accepted spellings. */
const httpUrl = z.string().transform((text, context) => {
  const url = parseHttpUrl(text);
  if (url.ok) return url.value;
  context.addIssue({ code: "custom", message: url.error });
  return z.NEVER;
});
/** An HTTP URL without credentials, for settings whose client would ignore them. */
const urlWithoutPassword = httpUrl.refine((url) => splitCredentials(url).credentials === null, {
  message: "must not hold a user or a password",
});
const postgresUrl = z.string().superRefine((text, context) => {
  const url = parsePostgresUrl(text);
  if (!url.ok) context.addIssue({ code: "custom", message: url.error });
});

/**
 * The name of a file or folder. Values that look like secrets are refused, because people paste a
 * file's content here by mistake, and names appear in messages.
 */
const path = z
  .string()
  .meta({ isFile: true })
  .refine((text) => !/^(0x)?[0-9a-f]{32,}$|:\/\/|^qrt_|^(basic|bearer) |-----BEGIN/i.test(text), {
    message: "must be a file's path, not the file's content",
  });

const whole = (min: number, max: number) => z.number().int().min(min).max(max);
const ms = (max: number) => whole(0, max);
const multiaddr = z.string().regex(/^\/(ip4|ip6|dns|dns4|dns6)\/[^/]+\/tcp\/\d+(\/p2p\/[^/]+)?$/, {
  message: "must be a TCP multiaddr such as /ip4/127.0.0.1/tcp/4001",
});

/** TLS and login settings for a server. */
const access = {
  caFile: path.optional().meta({
    help: "certificate (PEM) of the CA that signed the server's certificate, if that CA is private",
  }),
  certFile: path.optional().meta({ help: "this process's own certificate (PEM)" }),
  keyFile: path.optional().meta({ help: "the private key of that certificate (PEM)" }),
  userName: z.string().optional().meta({ help: "user to connect as" }),
  passwordFile: path.optional().meta({ help: "file with that user's password" }),
};

/** Pairs of settings in which the first requires the second. */
const TOGETHER = [
  ["certFile", "keyFile"],
  ["keyFile", "certFile"],
  ["userName", "passwordFile"],
  ["passwordFile", "userName"],
] as const;

function checkAccess(
  server: Partial<Record<keyof typeof access, string | undefined>>,
  context: z.core.$RefinementCtx,
): void {
  for (const [given, other] of TOGETHER)
    if (server[given] !== undefined && server[other] === undefined)
      context.addIssue({
        code: "custom",
        path: [other],
        message: `is missing beside ${given}: set both or neither`,
      });
}

/**
 * Accepts `finalized`, `safe` or a number of confirmations, and converts it to a `FinalityMode`.
 */
const finality = z
  .union([z.enum(["finalized", "safe"]), whole(0, 10_000)], {
    error: "must be finalized, safe, or a number of confirmations up to 10000",
  })
  .prefault("finalized")
  .transform(
    (depth): FinalityMode =>
      typeof depth === "number" ? { kind: "confirmations", blocks: depth } : { kind: depth },
  );

const quiet = z.boolean().optional().meta({
  help: "the chain makes no empty blocks, so a long time without a block raises no alert",
});

/** The default of `chain.idlePollMs`, and its maximum. */
const IDLE_ROUND_MS = 50_000;
/** The default of `idlePollMs` in the bridge's settings, and its maximum. */
export const IDLE_POLL_MS = 12_000;

const idlePollMs = whole(50, IDLE_POLL_MS).default(IDLE_POLL_MS).meta({
  help: "while idle, polls follow the chain's block time up to this interval. With the value of pollMs, polls never slow down",
});

/** Settings for reaching the cluster's contract, which holds the charters and the results. */
const chain = {
  rpcUrls: z
    .array(httpUrl)
    .min(1, {
      message: "is missing: without an endpoint the contract's state can't be verified",
    })
    .meta({ flag: "rpc", help: "EVM endpoints, ideally three from different providers" }),
  quorum: whole(1, 2).default(2).meta({
    help: "the minimum number of providers in rpcUrls. Set 1 only to trust a sole one, such as your own node; a sole one on loopback is always trusted. Of several, two must agree in any case",
  }),
  chainId: whole(1, Number.MAX_SAFE_INTEGER).meta({
    flag: "chain-id",
    help: "the chain's id; another chain is refused",
  }),
  contractAddress: parsed(parseEvmAddress).meta({
    flag: "contract",
    help: "the cluster's contract; its address must follow from its code and the first charter",
  }),
  factoryAddress: parsed(parseEvmAddress)
    .prefault("0x4e59b44847b379578588920ca78fbf26c0b4956c")
    .meta({ help: "the factory that has deployed it by CREATE2" }),
  finality: finality.meta({
    help: "when a block counts as final: finalized, safe, or a number of confirmations",
  }),
  quiet,
  pollMs: whole(50, 60_000).default(1_000).meta({ help: "how often to poll for a new head" }),
  idlePollMs: whole(50, IDLE_ROUND_MS).default(IDLE_ROUND_MS).meta({
    help: "how often an idle process reads the chain; its checks of endpoints and balance follow this interval. With the value of pollMs, the process never slows down",
  }),
  timeoutMs: whole(100, 120_000)
    .default(10_000)
    .meta({ help: "timeout of one request to an endpoint" }),
};

const etcd = z.strictObject({
  hosts: z.array(httpUrl).min(1).meta({ flag: "etcd", help: "client URLs of etcd's members" }),
  requestTimeoutMs: ms(60_000).default(5_000).meta({ help: "timeout of one request" }),
  dialTimeoutMs: ms(60_000).default(5_000).meta({ help: "timeout of the first connection" }),
  quotaBytes: whole(1_048_576, Number.MAX_SAFE_INTEGER).optional().meta({
    help: "the members' --quota-backend-bytes, which etcd does not report: when usage passes a share of it, the submitter purges early. If unset, it is estimated",
  }),
  ...access,
});

const rpcHeadersFile = path.optional().meta({
  help: "file with API keys of endpoints, one on each line: URL, a space, and a header such as x-api-key: KEY",
});

const api = z.strictObject({
  host: z
    .string()
    .overwrite(withoutBrackets)
    .default("127.0.0.1")
    .meta({ flag: "api-host", help: "address that the HTTP API listens on" }),
  port: whole(0, 65_535)
    .default(0)
    .meta({ flag: "api-port", help: "its port; 0 picks a free one" }),
  tokensFile: path.default("tokens.json").meta({
    help: "hashes of the tokens that may use the HTTP API (quorate token create adds one)",
  }),
  open: z
    .array(z.enum(["ledger"]))
    .default([])
    .meta({
      help: "what callers without a token may read. The only choice is ledger, which publishes every id, vote and value",
    }),
});

const submitterApi = api
  .extend({
    certFile: path.optional().meta({
      help: "certificate (PEM) with which the API serves HTTPS; without it the API serves plain HTTP",
    }),
    keyFile: access.keyFile,
  })
  .superRefine(checkAccess);

/** Settings that the node and the submitter share. */
const common = {
  clusterId: parsed(parseClusterId).meta({ flag: "cluster-id", help: "the cluster's name" }),
  charter: parsed(parseBytes32).meta({
    flag: "charter",
    help: "fingerprint of the cluster's first charter, which never changes: all later charters are verified from it",
  }),
  chartersFile: path.default("charters.json").meta({
    help: "file of the charters that this process has verified, so that a restart never falls back to an older one",
  }),
  rpcHeadersFile,
  etcd: etcd.superRefine(checkAccess),
  api: api.prefault({}),
  log: z
    .strictObject({
      level: z
        .enum(["error", "warn", "info", "debug"])
        .default("info")
        .meta({ flag: "log-level", help: "the minimum level of the lines that are logged" }),
      pretty: z.boolean().default(false).meta({ help: "log human-readable lines instead of JSON" }),
    })
    .prefault({}),
  tracing: z
    .strictObject({
      otlpUrl: urlWithoutPassword.optional().meta({
        help: "OTLP collector over HTTP, such as http://jaeger:4318; without it nothing is traced",
      }),
      sampleRatio: z.number().min(0).max(1).default(0).meta({
        help: "share of transactions that are traced; the same in all processes, or traces have gaps",
      }),
    })
    .prefault({}),
  shutdownMs: ms(300_000).default(25_000).meta({ help: "how long a shutdown may take" }),
};

const kindOfSigner = <Kind extends string>(kind: Kind) =>
  z.literal(kind).meta({ help: "where the key is: keyFile, keystore or remote" });

/** Where an EVM key is kept. Files with secrets must be readable only by their owner. */
const signer = z.discriminatedUnion(
  "kind",
  [
    z.strictObject({ kind: kindOfSigner("keyFile") }),
    z.strictObject({
      kind: kindOfSigner("keystore"),
      file: path.meta({ help: "encrypted JSON keystore (version 3)" }),
      passwordFile: path.meta({ help: "file with the keystore's password" }),
    }),
    z.strictObject({
      kind: kindOfSigner("remote"),
      url: httpUrl.meta({ help: "JSON-RPC of a remote signer (Web3Signer in eth1 mode)" }),
      address: parsed(parseEvmAddress).meta({ help: "account that the remote signer signs for" }),
      timeoutMs: whole(100, 120_000)
        .default(10_000)
        .meta({ help: "timeout of one remote signature" }),
      authorizationFile: path
        .optional()
        .meta({ help: "file with the remote signer's whole authorization header" }),
      caFile: access.caFile,
      certFile: access.certFile,
      certKeyFile: access.keyFile,
    }),
  ],
  { error: "must be keyFile, keystore or remote" },
);

const leastTipGwei = z.number().min(0).max(1_000_000).optional().meta({
  help: "the minimum priority fee, in gwei per gas; if unset, the chain's suggestion is used",
});

/** Schema building blocks that the observer's and the relay's settings reuse. */
export const FIELDS = {
  finality,
  httpUrl,
  idlePollMs,
  leastTipGwei,
  log: common.log,
  parsed,
  path,
  quiet,
  rpcHeadersFile,
  signer,
  urlWithoutPassword,
  whole,
};

export const FEE_CAP_GWEI_DEFAULT = 500;

const sender = z.strictObject({
  batchMax: whole(1, LIMITS.chainBatchMax)
    .default(LIMITS.chainBatchMax)
    .meta({ help: "maximum results in one chain transaction" }),
  windowMax: whole(1, LIMITS.nonceWindowMax)
    .default(LIMITS.nonceWindowDefault)
    .meta({ help: "maximum unconfirmed nonces at once" }),
  batchWindowMs: ms(60_000)
    .default(100)
    .meta({ help: "how long results are collected for one chain transaction" }),
  resendMs: whole(100, 86_400_000)
    .default(15_000)
    .meta({ help: "a pending transaction is broadcast again, unchanged, after this time" }),
  bumpAfterMs: whole(100, 86_400_000).default(60_000).meta({
    help: "an unmined transaction is replaced after this time by one with higher fees",
  }),
  cancelAfterMs: ms(86_400_000).default(900_000).meta({
    help: "an unmined transaction whose fees are high enough is replaced after this time by an empty one; its results are then sent again",
  }),
  feeCapGwei: z.number().positive().max(1_000_000).default(FEE_CAP_GWEI_DEFAULT).meta({
    help: "the cap on a transaction's max fee, in gwei per gas; once it is reached, an operator must decide whether to raise it",
  }),
  requeuesMax: whole(0, 1_000).default(5).meta({
    help: "a result that has reverted this many times is quarantined until an operator retries it",
  }),
});

const nodeSender = sender.extend({
  bumpAfterMs: whole(100, 86_400_000).optional().meta({
    help: "BFT mode: an unmined transaction is replaced after this time; if unset, after half of consensus.turnMs, from 5 s to 60 s",
  }),
});

const node = z.strictObject({
  ...common,
  etcd: etcd
    .partial({ hosts: true })
    .superRefine(checkAccess)
    .prefault({})
    .transform(({ hosts = [], ...rest }) => ({ hosts, ...rest })),
  order: z.enum(["etcd", "trustees"]).default("etcd").meta({
    help: "the ordering mode: etcd, or trustees (BFT mode), which needs no etcd or submitter; the same for all nodes, and fixed for the cluster's lifetime",
  }),
  consensus: z
    .strictObject({
      peers: z
        .array(multiaddr.regex(/\/p2p\//, { message: "must end with /p2p/ and the peer id" }))
        .default([])
        .meta({
          help: "BFT mode: multiaddrs of the other trustees, each with /p2p/ and its peer id",
        }),
      charterFile: path
        .default("charter.json")
        .meta({ help: "BFT mode: the cluster's first charter" }),
      directory: path.default("blocks").meta({
        help: "BFT mode: directory of blocks, state and ledger; never restore it from a backup",
      }),
      delivers: z.boolean().default(true).meta({
        help: "BFT mode: whether this node sends results to the contract in its turn, and pays the gas",
      }),
      turnMs: whole(1_000, 3_600_000).default(30_000).meta({
        help: "BFT mode: how long each trustee waits for the one before it to deliver",
      }),
    })
    .prefault({}),
  nodeId: parsed(parseNodeId).meta({ flag: "node-id", help: "this trustee's name" }),
  chain: z.strictObject({
    ...chain,
    leastTipGwei,
  }),
  keyFile: path.meta({ flag: "key-file", help: "file with the trustee's Ed25519 seed in hex" }),
  evmKeyFile: path.default("evm.key").meta({
    help: "file with the trustee's EVM private key in hex: it signs what the contract checks, unless evmSigner selects another signer",
  }),
  evmSigner: signer.prefault({ kind: "keyFile" }),
  payerKeyFile: path.optional().meta({
    help: "BFT mode: file with the private key of the account that pays for deliveries, unless payerSigner selects another signer; if neither is set, the trustee's EVM key pays",
  }),
  payerSigner: signer.prefault({ kind: "keyFile" }),
  sender: nodeSender.prefault({}),
  journalFile: path.default("votes.journal").meta({
    help: "journal of the votes that this trustee has signed, so that a restart can't make it vote twice",
  }),
  oldIdsFile: path.default("old-ids.txt").meta({
    help: "only in a migrated cluster: the ids of the old cluster, whose hash the charter names",
  }),
  outcomesFile: path.default("outcomes.journal").meta({
    help: "journal of the result or abort that this trustee has signed for each transaction, so that it never signs another",
  }),
  accusationsFile: path.default("accusations.journal").meta({
    help: "journal of the violations that this node has detected but not yet seen recorded; verified bans are kept beside it, with .bans added to the name",
  }),
  network: z.strictObject({
    listen: z.array(multiaddr).min(1).meta({ flag: "listen", help: "multiaddrs to listen on" }),
    announce: z.array(multiaddr).default([]).meta({
      help: "multiaddrs that other trustees dial instead of the listen addresses, such as behind NAT or in a container",
    }),
    relay: z.boolean().optional().meta({
      help: "whether to relay connections for trustees that can't dial each other; on by default",
    }),
  }),
  publisher: z
    .strictObject({
      frameVotesMax: whole(1, LIMITS.votesPerFrameMax)
        .default(LIMITS.votesPerFrameMax)
        .meta({ help: "maximum votes under one signature; 1 turns batching off" }),
      ...PUBLISHER_TUNING,
    })
    .prefault({}),
  questions: z
    .strictObject({
      expireAfterMs: whole(1_000, 3_650 * 86_400_000)
        .default(30 * 86_400_000)
        .meta({
          help: "how long the node votes on a question after it was asked; asking again resumes it",
        }),
      overdueAfterMs: whole(1_000, 3_650 * 86_400_000)
        .default(3_600_000)
        .meta({
          help: "how long a question may wait before status and the alert QuestionWaiting report it",
        }),
      openMax: whole(1, 1_000_000).default(100_000).meta({
        help: "maximum questions that are waiting or disputed, which the node keeps in memory; further ones get QUESTIONS_FULL",
      }),
    })
    .prefault({}),
  documents: z
    .strictObject({
      bytesMax: whole(0, 2 ** 50)
        .default(2 * 2 ** 30)
        .meta({
          help: "the quota for the documents and lists in the folder votes.journal.documents; beyond it, the node takes a value without its file",
        }),
    })
    .prefault({}),
  ...NODE_TUNING,
  ledger: z
    .strictObject({
      sources: z.array(urlWithoutPassword).default([]).meta({
        help: "HTTP APIs of all submitters, where the ledger is fetched; without one this trustee cosigns nothing",
      }),
      directory: path.default("ledger").meta({ help: "this trustee's copy of the ledger" }),
      anchorKeyFile: path.optional().meta({
        help: "BFT mode: file with the private key of an account that pays only for anchors; without it this node sends none",
      }),
      anchorMs: whole(1_000, 365 * 86_400_000)
        .optional()
        .meta({ help: "BFT mode: the time between two anchors; an hour by default" }),
    })
    .prefault({}),
  submitter: z
    .strictObject({
      url: urlWithoutPassword.optional().meta({
        help: "the submitter's HTTP API; without it the page, status and doctor do not show its health",
      }),
      tokenFile: path.optional().meta({
        help: "file with a token that may read the submitter's API; it is also sent to ledger.sources",
      }),
      caFile: path.optional().meta({
        help: "certificate (PEM) of the CA that signed the certificates of submitter.url and ledger.sources, if that CA is private",
      }),
      explorerUrl: urlWithoutPassword
        .optional()
        .meta({ help: "base URL of a block explorer, to which /tx/{hash} is appended" }),
    })
    .prefault({}),
});

/** All settings of a trustee's node. */
export const nodeSchema = node.refine(
  (given) => given.order === "trustees" || given.etcd?.hosts?.length > 0,
  {
    path: ["etcd", "hosts"],
    message: "is missing",
    when: ({ value, issues }) =>
      isRecord(value) && issues.every(({ path }) => path?.[0] !== "etcd"),
  },
);

const ageMs = whole(1, 36_500 * 86_400_000);

/** How long each kind of data is kept. See `RetentionOptions`. */
const periods = z.strictObject({
  intervalMs: ageMs
    .default(DEFAULT_RETENTION.intervalMs)
    .meta({ help: "how often old data is garbage-collected" }),
  votesMs: ageMs
    .default(DEFAULT_RETENTION.votesMs)
    .meta({ help: "how long votes stay in etcd after their transaction has ended" }),
  recordsMs: ageMs
    .default(DEFAULT_RETENTION.recordsMs)
    .meta({ help: "how long a transaction's status stays in etcd after it has ended" }),
  earlyAfterMs: whole(5_000, 36_500 * 86_400_000)
    .default(DEFAULT_RETENTION.earlyAfterMs)
    .meta({
      help: "the minimum time that votes and status stay in etcd; it applies when etcd is nearly full",
    }),
  submissionsMs: ageMs
    .default(DEFAULT_RETENTION.submissionsMs)
    .meta({ help: "how long a confirmed submission stays among the active ones" }),
  voteHistoryMs: ageMs
    .default(DEFAULT_RETENTION.voteHistoryMs)
    .meta({ help: "how long votes stay in PostgreSQL" }),
  voteHistory: z.enum(["delete", "archive"]).optional().meta({
    help: "what happens to older votes; if unset, they are archived unless the ledger holds them",
  }),
  deliveriesMs: ageMs.optional().meta({
    help: "how long a confirmed result's certificate, signed transactions and nonce history stay in PostgreSQL; if unset, for ever",
  }),
  receiptsMs: ageMs.optional().meta({
    help: "how long receipts stay in PostgreSQL; if unset, for ever",
  }),
  ...RETENTION_TUNING,
});

const retention = periods
  .refine(areMarksInOrder, { path: ["lowMark"], message: "must be below retention.highMark" })
  .refine(({ votesMs, earlyAfterMs }) => votesMs >= earlyAfterMs, {
    path: ["votesMs"],
    message: `must be at least retention.earlyAfterMs, by default ${DEFAULT_RETENTION.earlyAfterMs} ms`,
  })
  .refine(({ votesMs, recordsMs }) => recordsMs >= votesMs, {
    path: ["recordsMs"],
    message: "must be at least retention.votesMs",
  });

/**
 * Lets the checks of `keyFile` run whenever `signer.kind` is known, even if other settings are
 * invalid, so that all problems are reported at once.
 */
const whenSignerIsKnown = ({ value }: { readonly value: unknown }): boolean =>
  z.object({ signer: z.object({ kind: z.string() }) }).safeParse(value).success;

/** Takes `userName` from the URL if only `passwordFile` is set. */
function withUser<
  Server extends {
    readonly url: string;
    readonly userName?: string | undefined;
    readonly passwordFile?: string | undefined;
  },
>(server: Server): Server {
  const parsed = parsePostgresUrl(server.url);
  const inUrl = parsed.ok ? (parsed.value.user ?? undefined) : undefined;
  return server.passwordFile === undefined || server.userName !== undefined
    ? server
    : { ...server, userName: inUrl };
}

const postgres = z
  .strictObject({
    url: postgresUrl.meta({
      flag: "postgres",
      help: "PostgreSQL, such as postgres://quorate@db:5432/quorate",
    }),
    schema: z
      .string()
      .regex(/^[a-z_][a-z0-9_]{0,62}$/, { message: "must be a name of a-z, 0-9 and _" })
      .optional()
      .meta({ help: "the schema to use; if unset, the cluster gets its own" }),
    capacityBytes: whole(1_048_576, Number.MAX_SAFE_INTEGER).optional().meta({
      help: "the disk space that the database may use, which PostgreSQL does not report; used only to estimate the days until it is full",
    }),
    connectionsMax: whole(1, 1_000).optional().meta({
      help: "the submitter's maximum connections; if unset, 10. Each of its two threads needs one. Under a role's or database's connection limit, it uses fewer, to leave 3 connections for doctor and backup",
    }),
    overrideReadOnly: z.boolean().optional().meta({
      help: "write even where default_transaction_read_only is on; that setting then can't fence the server for a switchover",
    }),
    ...access,
  })
  .superRefine((server, context) => checkAccess(withUser(server), context))
  .transform(withUser);

// Schemas for one server each, so that a tool can check that server even if the rest of the
// configuration is incomplete.
export const etcdSchema = z.object({ etcd: common.etcd });
export const postgresSchema = z.object({ postgres });
export const chainSchema = z.object({ chain: z.object({ rpcUrls: chain.rpcUrls }) });
export const rpcHeadersSchema = z.object({ rpcHeadersFile });

/** All settings of the submitter. */
export const submitterSchema = z
  .strictObject({
    ...common,
    api: submitterApi.prefault({}),
    signer: signer.prefault({ kind: "keyFile" }),
    keyFile: path.optional().meta({
      flag: "key-file",
      help: "file with the account's private key in hex, with signer.kind keyFile",
    }),
    postgres,
    chain: z.strictObject({
      ...chain,
      leastTipGwei,
    }),
    sender: sender.prefault({}),
    retention: retention.prefault({}),
    ledger: z
      .strictObject({
        keyFile: path.optional().meta({
          help: "file with the ledger's Ed25519 seed in hex, the same for all submitters; without it no ledger is written",
        }),
        sources: z.array(urlWithoutPassword).default([]).meta({
          help: "HTTP APIs of nodes, from which a restored database fetches the ledger entries that it lacks",
        }),
        anchorKeyFile: path.optional().meta({
          help: "file with the private key of another account, which pays for anchors; without it there are none",
        }),
        anchorMs: whole(1_000, 365 * 86_400_000)
          .default(3_600_000)
          .meta({ help: "the time between two anchors" }),
      })
      .prefault({}),
    leaseTtlSeconds: whole(2, 3_600)
      .default(10)
      .meta({ help: "time to live of the leader's lease" }),
    ...SUBMITTER_TUNING,
  })
  .refine(({ signer, keyFile }) => signer.kind !== "keyFile" || keyFile !== undefined, {
    path: ["keyFile"],
    message: "is missing, or signer.kind is another one",
    when: whenSignerIsKnown,
  })
  .refine(({ signer, keyFile }) => signer.kind === "keyFile" || keyFile === undefined, {
    path: ["keyFile"],
    message: "is used with signer.kind keyFile only: leave it out",
    when: whenSignerIsKnown,
  })
  .transform(({ keyFile = "", signer, ...settings }) => ({
    ...settings,
    signer: signer.kind === "keyFile" ? { ...signer, file: keyFile } : signer,
  }));

export type NodeSettings = z.output<typeof nodeSchema>;
export type SubmitterSettings = z.output<typeof submitterSchema>;

/** Where a trustee's EVM key is. A program that builds settings itself may leave `evmSigner` out. */
export function evmKeySourceOf({
  evmSigner = { kind: "keyFile" },
  evmKeyFile,
}: Pick<NodeSettings, "evmKeyFile"> & Partial<NodeSettings>): SubmitterSettings["signer"] {
  return evmSigner.kind === "keyFile" ? { kind: "keyFile", file: evmKeyFile } : evmSigner;
}

/**
 * The location of the key that pays gas when a node delivers results to the contract. Null if the
 * trustee's own EVM key pays.
 */
export function payerKeySourceOf({
  payerSigner = { kind: "keyFile" },
  payerKeyFile,
}: Partial<NodeSettings>): SubmitterSettings["signer"] | null {
  if (payerSigner.kind !== "keyFile") return payerSigner;
  return payerKeyFile === undefined ? null : { kind: "keyFile", file: payerKeyFile };
}

/**
 * A node's settings for sending chain transactions. By default a stuck transaction is replaced
 * before the next trustee takes over the delivery, so that they don't both pay.
 */
export function nodeSenderOf({
  sender: given = nodeSender.parse({}),
  consensus,
}: Pick<NodeSettings, "consensus"> & Partial<NodeSettings>): SubmitterSettings["sender"] {
  const halfTurnMs = Math.min(Math.max(consensus.turnMs / 2, 5_000), 60_000);
  return { ...given, bumpAfterMs: given.bumpAfterMs ?? halfTurnMs };
}
