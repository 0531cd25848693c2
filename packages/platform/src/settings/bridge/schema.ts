import { err, ok, parseClusterId, parseEvmAddress, type Result } from "@quorate/core";
import { z } from "zod";
import { parseDuration } from "../duration.ts";
import { didYouMean } from "../environment.ts";
import { EXPECTED } from "../load-settings.ts";
import { ROUTE_NAME } from "../observer/load-routes.ts";
import { observerSchema } from "../observer/schema.ts";
import type { Problem } from "../problem.ts";
import { relaySchema } from "../relay/schema.ts";
import { FIELDS } from "../schemas.ts";

const { leastTipGwei, parsed, whole } = FIELDS;

/**
 * The format marker of a bridge file. It is not in core's `FORMATS`, because adding a name there
 * would change a released type.
 */
export const BRIDGE_FORMAT = "quorate-bridge/1";

const ZERO_ADDRESS = `0x${"0".repeat(40)}`;
const address = parsed(parseEvmAddress);
const account = address.refine((one) => one !== ZERO_ADDRESS, { message: "must not be zero" });
const count = whole(0, Number.MAX_SAFE_INTEGER);

/** Builds a schema that parses a duration such as "1h" into seconds. */
function seconds(daysMax: number): z.ZodType<number> {
  const message = `must be a duration such as "24h", in whole seconds and at most ${daysMax}d`;
  return z
    .string({ error: message })
    .transform((text) => parseDuration(text, "s") ?? 0)
    .refine((value) => Number.isInteger(value) && value > 0 && value <= daysMax * 86_400, {
      message,
    });
}

const NEEDS_UNIT =
  'must be an amount with its unit and without commas, such as "30000 tokens", "0.5 USDC" or "500 units" in the smallest unit';

const allowance = z.strictObject({
  asset: z.preprocess((text) => (text === "native" ? ZERO_ADDRESS : text), address),
  // The amount stays text, because the token's symbol and decimals must first be read from the
  // chain.
  capacity: z
    .string({ error: NEEDS_UNIT })
    .trim()
    .refine((text) => !/[^\S ]/.test(text), {
      message:
        "has a no-break space, tab or line break: put an ordinary space before the unit, and none between the digits",
      abort: true,
    })
    .regex(/^\d+(\.\d+)? ?(?![eE]\d)[A-Za-z][\w.-]*$/, { message: NEEDS_UNIT })
    .refine((text) => !/^[1-9]\d{0,2}\.\d{3}(?!\d)/.test(text), {
      message:
        "could have a dot between thousands: write it without the dot, or with a fourth decimal",
    }),
  refill: seconds(3_650),
});

const areDistinct = (values: readonly string[]): boolean => new Set(values).size === values.length;

const guard = z.strictObject({
  owner: account,
  // The maximum of 30 days is the contract's `QuorateGuard.DELAY_SECONDS_MAX`.
  delay: seconds(30),
  /** True if the guard contract mints the tokens that it pays out, and so needs no balance. */
  mints: z.boolean().optional(),
  guardians: z
    .record(z.string(), account)
    .refine((all) => Object.keys(all).length > 0, { message: "must have at least one entry" })
    .refine((all) => areDistinct(Object.values(all)), { message: "names an address twice" }),
  allowances: z.array(allowance).refine((all) => areDistinct(all.map(({ asset }) => asset)), {
    message: "names an asset twice",
  }),
});

/**
 * A bridge file: the settings that all parties of one route must agree on. It has no endpoints or
 * keys, so it can be public.
 */
const bridgeSchema = z.strictObject({
  format: z.literal(BRIDGE_FORMAT).optional(),
  name: z
    .string()
    .regex(ROUTE_NAME, { message: "must be 1 to 32 lower-case letters, digits or hyphens" }),
  /** Files of release 0.6.0 may have this key. It has no effect, because every file is strict. */
  checks: z.literal("strict", { error: 'must be "strict", or be left out' }).optional(),
  source: z
    .strictObject(observerSchema.shape.source.shape)
    .omit({ rpcUrls: true, quorum: true, timeoutMs: true, rangeBlocksMax: true, recheckMs: true }),
  destination: z
    .strictObject(relaySchema.shape.destination.shape)
    .pick({ chainId: true, function: true, finality: true, quiet: true })
    .extend({ leastTipGwei }),
  guard: guard.optional(),
  /** Additional arguments for the consumer contract's constructor, by name. */
  arguments: z.record(z.string().regex(/^[\w$]+$/), z.unknown()).default({}),
  cluster: z.strictObject({ id: parsed(parseClusterId), recorder: account }).optional(),
  /**
   * The consumer contract's deployment. `block` is at or before the block that contains it. If
   * `payer` and `nonce` are set, the deployment transaction may not have been sent yet.
   */
  deployment: z
    .strictObject({
      address: account,
      block: count,
      payer: account.optional(),
      nonce: count.optional(),
    })
    .optional(),
});

export type Bridge = z.output<typeof bridgeSchema>;
export type BridgeProblem = Pick<Problem, "path" | "message">;

/** Validates the JSON of a bridge file, and reports all problems at once. */
export function parseBridge(json: unknown): Result<Bridge, readonly BridgeProblem[]> {
  const read = bridgeSchema.safeParse(json, { jitless: true, reportInput: true });
  return read.success ? ok(read.data) : err(read.error.issues.flatMap(problemsOf));
}

function problemsOf(issue: z.core.$ZodIssue): readonly BridgeProblem[] {
  const path = issue.path.join(".");
  if (issue.code === "unrecognized_keys")
    return issue.keys.map((key) => ({
      path: [...issue.path, key].join("."),
      message: whyUnknown(key, issue.path),
    }));
  if (issue.code !== "invalid_type") return [{ path, message: issue.message }];
  if (issue.input === undefined) return [{ path, message: "is missing" }];
  if (issue.message.startsWith("must")) return [{ path, message: issue.message }];
  const expected =
    issue.expected === "record" ? "an object of names and values" : EXPECTED[issue.expected];
  return [{ path, message: `must be ${expected ?? issue.expected}` }];
}

function whyUnknown(key: string, group: readonly PropertyKey[]): string {
  if (key === "rpcUrls")
    return "does not belong in a public file: each party names its own, with --rpc and --source-rpc";
  if (key === "rpcHeadersFile")
    return "does not belong in a public file: each party names its own, with --rpc-headers-file";
  if (key.startsWith("approval"))
    return "is not a key of a bridge file: write the number of approvals as arguments.approvalsRequired";
  return `is not a key of a bridge file${didYouMean(key, keysAt(group))}`;
}

function keysAt(path: readonly PropertyKey[]): readonly string[] {
  let group: unknown = bridgeSchema;
  for (const key of path) {
    if (group instanceof z.ZodObject) group = group.shape[String(key)];
    else if (group instanceof z.ZodArray) group = group.element;
    if (group instanceof z.ZodOptional) group = group.unwrap();
  }
  return group instanceof z.ZodObject ? Object.keys(group.shape) : [];
}
