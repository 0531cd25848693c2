/** An endpoint's position among the configured URLs, from zero. */
export type EndpointIndex = number;

interface Origin {
  readonly from: EndpointIndex;
  /** Host and port, which are safe to show. */
  readonly label: string;
}

export interface Success<T> extends Origin {
  readonly kind: "answer";
  readonly value: T;
}

export interface Failure extends Origin {
  readonly kind: "failure";
  readonly error: Error;
}

/** The outcome of a read at one endpoint. */
export type Reply<T> = Success<T> | Failure;

export const answersOf = <T>(replies: readonly Reply<T>[]): Success<T>[] =>
  replies.filter((reply) => reply.kind === "answer");

export const failuresOf = <T>(replies: readonly Reply<T>[]): Failure[] =>
  replies.filter((reply) => reply.kind === "failure");

/** An endpoint's name in errors: its number among the configured URLs, then host and port. */
export const nameOf = ({ from, label }: Origin): string => `endpoint ${from + 1} at ${label}`;

/** Says why each reply is not part of a quorum. */
export function describeReplies(replies: readonly Reply<unknown>[]): string {
  const describe = (reply: Reply<unknown>): string =>
    reply.kind === "answer"
      ? `${nameOf(reply)} has an answer that too few others share`
      : `${nameOf(reply)} failed: ${reply.error.message}`;
  return replies.map(describe).join("; ");
}
