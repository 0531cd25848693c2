import { StoreError, tlsProblemOf } from "@quorate/ports";
import {
  EtcdAuthenticationFailedError,
  EtcdLeaseInvalidError,
  GRPCCancelledError,
  GRPCDeadlineExceededError,
  GRPCInvalidArgumentError,
  GRPCResourceExhastedError,
  GRPCUnauthenticatedError,
  GRPCUnavailableError,
} from "etcd3";

type Row = {
  readonly when: (error: Error) => boolean;
  readonly code: StoreError["code"];
  readonly retryable: boolean;
  /** In place of etcd's own words. */
  readonly message?: string;
};

const says =
  (...words: readonly string[]) =>
  (error: Error): boolean =>
    words.some((word) => error.message.includes(word));

const OLD_LOGIN = "revision of auth store is old";
const WITHOUT_USERS = "authentication is not enabled";

/** The only place that reads etcd's error text. First match wins; what matches nothing is UNAVAILABLE. */
const TABLE: readonly Row[] = [
  { when: says("required revision has been compacted"), code: "CORRUPT", retryable: false },
  // The collector or an operator has to make room. The same call works afterwards.
  {
    when: says("database space exceeded"),
    code: "NO_SPACE",
    retryable: true,
    message:
      "its storage quota is used up (NOSPACE), and it takes no writes until room is made and the alarm is disarmed",
  },
  {
    when: says("too many operations", "duplicate key", "request is too large"),
    code: "REFUSED",
    retryable: false,
  },
  // Somebody changes users or roles at this moment.
  { when: says(OLD_LOGIN), code: "UNAVAILABLE", retryable: true },
  // What keeps this process out until a person changes it. REFUSED is for single requests.
  {
    when: (e) => e instanceof EtcdAuthenticationFailedError,
    code: "UNAVAILABLE",
    retryable: false,
    message: "it does not know this user with this password: see etcd.userName and passwordFile",
  },
  {
    when: says("user name is empty"),
    code: "UNAVAILABLE",
    retryable: false,
    message: "it wants a user: set etcd.userName and etcd.passwordFile",
  },
  {
    when: says(WITHOUT_USERS),
    code: "UNAVAILABLE",
    retryable: false,
    message: "it has no users: leave etcd.userName and etcd.passwordFile out",
  },
  {
    when: says("permission denied"),
    code: "UNAVAILABLE",
    retryable: false,
    message:
      "this user may not do that: `quorate cluster secure-etcd` gives each process the rights that it needs",
  },
  { when: says("request timed out", "Deadline exceeded"), code: "TIMEOUT", retryable: true },
  { when: says("no leader", "leader changed"), code: "UNAVAILABLE", retryable: true },
  { when: says("too many requests"), code: "UNAVAILABLE", retryable: true },
  { when: (e) => e instanceof GRPCDeadlineExceededError, code: "TIMEOUT", retryable: true },
  { when: (e) => e instanceof GRPCUnavailableError, code: "UNAVAILABLE", retryable: true },
  { when: (e) => e instanceof GRPCCancelledError, code: "UNAVAILABLE", retryable: true },
  { when: (e) => e instanceof EtcdLeaseInvalidError, code: "REFUSED", retryable: false },
  {
    when: (e) => e instanceof GRPCUnauthenticatedError || e instanceof GRPCInvalidArgumentError,
    code: "REFUSED",
    retryable: false,
  },
  // A reply beyond the client's message size; sending the same again brings the same.
  { when: (e) => e instanceof GRPCResourceExhastedError, code: "REFUSED", retryable: false },
];

/** @param what the operation, to complete the sentence "etcd … failed". */
export function storeErrorOf(error: unknown, what: string): StoreError {
  if (error instanceof StoreError) return error;
  // A stream whose connection is closed under it ends with null.
  const text = String(error);
  const said = text === "null" ? "the connection was closed" : text;
  const known = error instanceof Error ? error : new Error(said);
  const row = TABLE.find(({ when }) => when(known));
  const tls = tlsProblemOf(known.message, "etcd");
  return new StoreError(
    row?.code ?? "UNAVAILABLE",
    `etcd ${what} failed: ${tls?.sentence ?? row?.message ?? briefly(known.message)}`,
    {
      // Another member may do better all the same.
      retryable: tls?.isCertain !== true && (row?.retryable ?? true),
      server: "etcd",
      cause: error,
    },
  );
}

/** The reason, out of what gRPC puts around it. */
function briefly(text: string): string {
  const [line = ""] = text.split("\n");
  const reason =
    /Last error: (?:Error: )?(.*?)\.? ?(?:Resolution note: .*)?$/.exec(line)?.[1] ?? line;
  // Where another client of this process has just failed to connect, gRPC does not repeat why.
  if (reason === "null") return "it can't be connected to";
  // That is all it says when the other side hangs up.
  if (reason.startsWith("Failed to connect") || reason.includes("ECONNRESET"))
    return "it ends connections at once: if it wants TLS, write https:// in etcd.hosts; if it speaks plain text, http://";
  return reason.slice(0, 300);
}

/** Whether users or roles were changed since the client logged in: where tokens are JWTs, it must do so anew. */
export function isOldLogin({ cause }: StoreError): boolean {
  return cause instanceof Error && cause.message.includes(OLD_LOGIN);
}

/** Whether etcd was asked as a user while its authentication is off. */
export function isWithoutUsers(error: unknown): boolean {
  return (
    error instanceof StoreError &&
    error.cause instanceof Error &&
    error.cause.message.includes(WITHOUT_USERS)
  );
}

/** Whether etcd does not know the user with this password. */
export function isWrongPassword(error: unknown): boolean {
  return error instanceof StoreError && error.cause instanceof EtcdAuthenticationFailedError;
}

/** Whether the reply was larger than this client takes. What was asked for may have taken effect. */
export function isTooLarge(error: unknown): boolean {
  return (
    error instanceof StoreError &&
    error.code === "REFUSED" &&
    error.cause instanceof GRPCResourceExhastedError
  );
}

/** Whether another host may do better. */
export function isHostFailure(error: StoreError): boolean {
  return error.code === "UNAVAILABLE" || error.code === "TIMEOUT";
}
