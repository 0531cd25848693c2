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

/** @param message in place of etcd's own words */
type Row = readonly [
  when: (error: Error) => boolean,
  code: StoreError["code"],
  retryable: boolean,
  message?: string,
];

const is = (kind: new (message: string) => Error) => (error: Error) => error instanceof kind;

const says =
  (...words: readonly string[]) =>
  (error: Error): boolean =>
    words.some((word) => error.message.includes(word));

/** What keeps this process out until a person changes it. REFUSED is for single requests. */
const keptOut = (when: Row[0], message: string): Row => [when, "UNAVAILABLE", false, message];

/** etcd3 gives a stream's error no class. A proxy has its own limits, and words them a little differently. */
const exceedsMessageSize = (error: Error): boolean =>
  is(GRPCResourceExhastedError)(error) || says("message larger than max")(error);

const OLD_LOGIN = ["revision of auth store is old", "invalid auth token"];
const WITHOUT_USERS = "authentication is not enabled";

/** The only place that reads etcd's error text. First match wins; what matches nothing is UNAVAILABLE. */
const TABLE: readonly Row[] = [
  [says("required revision has been compacted"), "CORRUPT", false],
  // The collector or an operator has to make room. The same call works afterwards.
  [
    says("database space exceeded"),
    "NO_SPACE",
    true,
    "its storage quota is used up (NOSPACE), and it takes no writes until room is made and the alarm is disarmed",
  ],
  [says("too many operations", "duplicate key", "request is too large"), "REFUSED", false],
  // Somebody changes users or roles at this moment.
  [says(...OLD_LOGIN), "UNAVAILABLE", true],
  keptOut(
    is(EtcdAuthenticationFailedError),
    "it does not know this user with this password: see etcd.userName and passwordFile",
  ),
  keptOut(says("user name is empty"), "it wants a user: set etcd.userName and etcd.passwordFile"),
  keptOut(says(WITHOUT_USERS), "it has no users: leave etcd.userName and etcd.passwordFile out"),
  keptOut(
    says("permission denied"),
    "this user may not do that: `quorate cluster secure-etcd` gives each process the rights that it needs",
  ),
  [says("request timed out", "Deadline exceeded"), "TIMEOUT", true],
  [says("no leader", "leader changed", "too many requests"), "UNAVAILABLE", true],
  [is(GRPCDeadlineExceededError), "TIMEOUT", true],
  [is(GRPCUnavailableError), "UNAVAILABLE", true],
  [is(GRPCCancelledError), "UNAVAILABLE", true],
  [is(EtcdLeaseInvalidError), "REFUSED", false],
  [is(GRPCUnauthenticatedError), "REFUSED", false],
  [is(GRPCInvalidArgumentError), "REFUSED", false],
  // A reply beyond the client's message size; sending the same again brings the same.
  [exceedsMessageSize, "REFUSED", false],
];

/** An error that no retry ends. */
export const lasting = (code: StoreError["code"], message: string): StoreError =>
  new StoreError(code, message, { retryable: false });

export const refused = (message: string): StoreError => lasting("REFUSED", message);

/** @param what the operation, to complete the sentence "etcd … failed". */
export function storeErrorOf(error: unknown, what: string): StoreError {
  if (error instanceof StoreError) return error;
  // A stream whose connection is closed under it ends with null.
  const text = String(error);
  const said = text === "null" ? "the connection was closed" : text;
  const known = error instanceof Error ? error : new Error(said);
  const [, code = "UNAVAILABLE", retryable = true, message = briefly(known.message)] =
    TABLE.find(([when]) => when(known)) ?? [];
  const tls = tlsProblemOf(known.message, "etcd");
  return new StoreError(code, `etcd ${what} failed: ${tls?.sentence ?? message}`, {
    // Another member may do better all the same.
    retryable: tls?.isCertain !== true && retryable,
    server: "etcd",
    cause: error,
  });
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

export const hasCode = (error: unknown, code: StoreError["code"]): boolean =>
  error instanceof StoreError && error.code === code;

const causeThat = (when: Row[0]) => (error: unknown) =>
  error instanceof StoreError && error.cause instanceof Error && when(error.cause);

/** Whether the client must log in again: its token has expired, or users or roles were changed since. */
export const isOldLogin = causeThat(says(...OLD_LOGIN));

/** Whether etcd was asked as a user while its authentication is off. */
export const isWithoutUsers = causeThat(says(WITHOUT_USERS));

/** Whether etcd does not know the user with this password. */
export const isWrongPassword = causeThat(is(EtcdAuthenticationFailedError));

/** Whether the reply was larger than this client takes. What was asked for may have taken effect. */
export const isTooLarge = (error: unknown): boolean =>
  hasCode(error, "REFUSED") && causeThat(exceedsMessageSize)(error);

/** Whether another host may do better. */
export const isHostFailure = ({ code }: StoreError): boolean =>
  code === "UNAVAILABLE" || code === "TIMEOUT";
