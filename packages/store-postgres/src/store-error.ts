import { StoreError, tlsProblemOf } from "@quorate/ports";

interface Meaning {
  readonly code: StoreError["code"];
  readonly retryable: boolean;
}

const UNAVAILABLE: Meaning = { code: "UNAVAILABLE", retryable: true };
const TIMEOUT: Meaning = { code: "TIMEOUT", retryable: true };
const REFUSED: Meaning = { code: "REFUSED", retryable: false };
const SCHEMA: Meaning = { code: "SCHEMA", retryable: false };
const CORRUPT: Meaning = { code: "CORRUPT", retryable: false };

/**
 * The one table of what went wrong: SQLSTATEs (five characters), their classes
 * (two), Node's system codes, and the few errors that pg gives only as text.
 */
const MEANINGS: ReadonlyMap<string, Meaning> = new Map([
  // The connection broke or the server is going, coming or a standby: the next attempt may do.
  ["08", UNAVAILABLE],
  ["25006", UNAVAILABLE],
  ["40", UNAVAILABLE],
  ["53", UNAVAILABLE],
  ["57P01", UNAVAILABLE],
  ["57P02", UNAVAILABLE],
  ["57P03", UNAVAILABLE],
  ["57P05", UNAVAILABLE],
  ["58", UNAVAILABLE],
  ["25P03", TIMEOUT],
  ["25P04", TIMEOUT],
  ["55P03", TIMEOUT],
  ["57014", TIMEOUT],
  // The schema was not created, or is of another version.
  ["3D", SCHEMA],
  ["3F", SCHEMA],
  ["42", SCHEMA],
  ["42501", REFUSED],
  ["22", REFUSED],
  ["23", REFUSED],
  ["28", REFUSED],
  // The guards in sql/: an illegal move, a change to what is written once.
  ["QU", REFUSED],
  ["XX001", CORRUPT],
  ["XX002", CORRUPT],
  ["EAI_AGAIN", UNAVAILABLE],
  ["ECONNABORTED", UNAVAILABLE],
  ["ECONNREFUSED", UNAVAILABLE],
  ["ECONNRESET", UNAVAILABLE],
  ["EHOSTUNREACH", UNAVAILABLE],
  ["ENETUNREACH", UNAVAILABLE],
  ["ENOTFOUND", UNAVAILABLE],
  ["EPIPE", UNAVAILABLE],
  ["ETIMEDOUT", TIMEOUT],
  ["Connection terminated", UNAVAILABLE],
  ["Connection terminated unexpectedly", UNAVAILABLE],
  ["Client has encountered a connection error and is not queryable", UNAVAILABLE],
  ["Client was closed and is not queryable", UNAVAILABLE],
  ["Cannot use a pool after calling end on the pool", { code: "UNAVAILABLE", retryable: false }],
  ["Connection terminated due to connection timeout", TIMEOUT],
  ["Query read timeout", TIMEOUT],
  ["timeout exceeded when trying to connect", TIMEOUT],
  ["timeout expired", TIMEOUT],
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

/** A request or a setting that no retry makes right. */
export function refused(message: string): StoreError {
  return new StoreError("REFUSED", message, { retryable: false });
}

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
