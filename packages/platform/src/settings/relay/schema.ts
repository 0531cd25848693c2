import { LIMITS, parseEvmAddress } from "@quorate/core";
import { z } from "zod";
import { observerSchema } from "../observer/schema.ts";
import { FEE_CAP_GWEI_DEFAULT, FIELDS } from "../schemas.ts";

const { finality, httpUrl, leastTipGwei, log, parsed, path, quiet, signer, whole } = FIELDS;

const DAY_MS = 86_400_000;

const destination = z.strictObject({
  rpcUrls: z
    .array(httpUrl)
    .min(1, { message: "is missing" })
    .meta({ help: "endpoints of the cluster's chain, ideally three from different providers" }),
  chainId: whole(1, Number.MAX_SAFE_INTEGER).meta({ help: "the id of the cluster's chain" }),
  consumer: parsed(parseEvmAddress).meta({ help: "the contract on that chain that pays" }),
  function: z
    .string()
    .regex(/^[A-Za-z_$][\w$]*$/, { message: "must be a function's name alone, such as pay" })
    .optional()
    .meta({
      help: "for a consumer that is not a guard: the name of its function that takes a log and an attempt",
    }),
  finality: finality.meta({
    help: "when a payment counts as final: finalized, safe, or a number of confirmations",
  }),
  quiet,
  pollMs: whole(50, 60_000).default(2_000).meta({ help: "how often that chain is read" }),
  timeoutMs: whole(100, 120_000)
    .default(10_000)
    .meta({ help: "timeout of one request to an endpoint" }),
});

const sender = z
  .strictObject({
    feeCapGwei: z.number().positive().max(1_000_000).default(FEE_CAP_GWEI_DEFAULT).meta({
      help: "the cap on a transaction's max fee, in gwei per gas",
    }),
    leastTipGwei,
    paymentGasMax: whole(21_000, Number.MAX_SAFE_INTEGER).default(500_000).meta({
      help: "a payment that needs more gas is not sent",
    }),
    dailyGasMax: whole(21_000, Number.MAX_SAFE_INTEGER).default(200_000_000).meta({
      help: "the maximum gas for payments within 24 hours; further ones wait",
    }),
    usualGasMax: whole(21_000, Number.MAX_SAFE_INTEGER).optional().meta({
      help: "payments that use more gas get at most half of sender.dailyGasMax. If unset, half of sender.paymentGasMax, and at least 250000, or more where the chain charges more for storage",
    }),
    windowMax: whole(1, LIMITS.nonceWindowMax)
      .default(LIMITS.nonceWindowDefault)
      .meta({ help: "maximum unmined transactions at once" }),
    bumpAfterMs: whole(100, DAY_MS).default(60_000).meta({
      help: "an unmined transaction is replaced after this time by one with higher fees",
    }),
    cancelAfterMs: whole(100, DAY_MS).default(300_000).meta({
      help: "an unmined transaction whose fees are high enough is replaced after this time by an empty one",
    }),
    standbyMs: whole(0, DAY_MS).default(0).meta({
      help: "how long a payable log is left to other relays; without it two relays often pay gas for the same log",
    }),
    parkMs: whole(1_000, 30 * DAY_MS)
      .default(3_600_000)
      .meta({
        help: "the back-off before a payment that failed on the chain is sent again; it doubles with each failure",
      }),
  })
  .refine(({ paymentGasMax, dailyGasMax }) => paymentGasMax <= dailyGasMax, {
    path: ["dailyGasMax"],
    message: "must be at least sender.paymentGasMax",
  });

/** The settings of `quorate relay`. */
export const relaySchema = z.strictObject({
  source: observerSchema.shape.source,
  destination,
  rpcHeadersFile: FIELDS.rpcHeadersFile,
  payerKeyFile: path.optional().meta({
    help: "file with the private key of the account that pays for gas, unless payerSigner selects another signer",
  }),
  payerSigner: signer.prefault({ kind: "keyFile" }),
  sender: sender.prefault({}),
  stateFile: path.default("relay.db").meta({
    help: "database of the cursor and the open logs; before you start without it, check source.endBlock, or deposits could be paid twice",
  }),
  api: observerSchema.shape.api,
  log,
});

export type RelaySettings = z.output<typeof relaySchema>;
