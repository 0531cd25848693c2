import { StoreError, tlsProblemOf } from "@quorate/ports";

type Meaning = Pick<StoreError, "code" | "retryable">;

const UNAVAILABLE: Meaning = { code: "UNAVAILABLE", retryable: true };
const TIMEOUT: Meaning = { code: "TIMEOUT", retryable: true };
const REFUSED: Meaning = { code: "REFUSED", retryable: false };
const mean = (meaning: Meaning, ...keys: readonly string[]) =>
  keys.map((key) => [key, meaning] as const);

/**
 * The one table of what went wrong: SQLSTATEs (five characters), their classes
 * (two), Node's system codes, and the few errors that pg gives only as text.
 */
const MEANINGS: ReadonlyMap<string, Meaning> = new Map([
  // The connection broke or the server is going, coming or a standby: the next attempt may do.
  ...mean(UNAVAILABLE, "08", "25006", "40", "53", "57P01", "57P02", "57P03", "57P05", "58"),
  ...mean(TIMEOUT, "25P03", "25P04", "55P03", "57014"),
  // The schema was not created, or is of another version.
  ...mean({ code: "SCHEMA", retryable: false }, "3D", "3F", "42"),
  // QU are the guards in sql/: an illegal move, a change to what is written once.
  ...mean(REFUSED, "42501", "22", "23", "28", "QU"),
  ...mean({ code: "CORRUPT", retryable: false }, "XX001", "XX002"),
  ...mean(UNAVAILABLE, "ECONNABORTED", "ECONNREFUSED", "ECONNRESET", "EPIPE"),
  ...mean(UNAVAILABLE, "EAI_AGAIN", "ENOTFOUND", "EHOSTUNREACH", "ENETUNREACH"),
  ["ETIMEDOUT", TIMEOUT],
  ...mean(UNAVAILABLE, "Connection terminated", "Connection terminated unexpectedly"),
  ["Client has encountered a connection error and is not queryable", UNAVAILABLE],
  ["Client was closed and is not queryable", UNAVAILABLE],
  ["Cannot use a pool after calling end on the pool", { code: "UNAVAILABLE", retryable: false }],
  ...mean(TIMEOUT, "Connection terminated due to connection timeout", "Query read timeout"),
  ...mean(TIMEOUT, "timeout exceeded when trying to connect", "timeout expired"),
]);

/** Refusals of a connection that a person must end, by the server's own words, with what to do. */
const ADVICE: readonly (readonly [words: RegExp, advice: string])[] = [
  [
    /no encryption$/,
    "it may want TLS: add sslmode=require to postgres.url, or set postgres.caFile",
  ],
  [/valid client certificate/, "set postgres.certFile and postgres.keyFile"],
  [
    /unsupported startup parameter/,
    "a pooler stands before PostgreSQL: leave this parameter out of postgres.url",
  ],
];

/**
 * What PostgreSQL, pg or the operating system threw, as a StoreError. An error that
 * the table does not know is REFUSED and not retryable: repeating it blindly could
 * hide a bug for ever.
 */
export function toStoreError(error: unknown, doing: string): StoreError {
  if (error instanceof StoreError) return error;
  // Node gives an AggregateError without text when every address of a host refused.
  const first: unknown = error instanceof AggregateError ? error.errors[0] : error;
  const words = first instanceof Error ? first.message : String(first);
  const refusal = refusalOf(words);
  const meaning = refusal === null ? (meaningOf(first) ?? REFUSED) : REFUSED;
  return new StoreError(meaning.code, `${doing}: ${refusal ?? words}`, {
    retryable: meaning.retryable,
    // What it refuses of one request is that request's fault.
    server: meaning.retryable || refusal !== null ? "postgres" : null,
    cause: error,
  });
}

/** An error that no retry ends. */
export const lasting = (code: StoreError["code"], message: string): StoreError =>
  new StoreError(code, message, { retryable: false });

/** A request or a setting that no retry makes right. */
export const refused = (message: string): StoreError => lasting("REFUSED", message);

/** With what to do, where only a person can end it. */
function refusalOf(words: string): string | null {
  const tls = tlsProblemOf(words, "postgres");
  if (tls?.isCertain === true) return `${tls.sentence} (${words})`;
  const advice = ADVICE.find(([pattern]) => pattern.test(words))?.[1];
  return advice === undefined ? null : `${words}; ${advice}`;
}

function meaningOf(error: unknown): Meaning | undefined {
  if (!(error instanceof Error)) return undefined;
  if ("code" in error && typeof error.code === "string") {
    const known = MEANINGS.get(error.code) ?? MEANINGS.get(error.code.slice(0, 2));
    if (known !== undefined) return known;
  }
  // Whatever else the operating system says of a connection: the server or the way to it is away.
  if ("syscall" in error) return UNAVAILABLE;
  return MEANINGS.get(error.message);
}
