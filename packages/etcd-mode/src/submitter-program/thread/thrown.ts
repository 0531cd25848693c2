import { Refusal } from "@quorate/api";
import { ChainError, SignerError, StoreError } from "@quorate/core/ports";
import { errorOf } from "@quorate/core/runtime";

/** A thrown value as plain data. A structured clone of an error would lose its class and fields. */
export type Thrown =
  | { readonly kind: "refusal"; readonly refusal: Refusal }
  | {
      readonly kind: "error";
      /** The index in `CLASSES`, or -1. */
      readonly classIndex: number;
      readonly message: string;
      readonly stack: string | undefined;
      readonly fields: Readonly<Record<string, unknown>>;
      readonly cause: Thrown | null;
    };

/** The errors that callers and the list of problems tell apart by their class. */
const CLASSES = [StoreError, ChainError, SignerError];
/** Causes may form a cycle. */
const CAUSES_MAX = 5;

export function packThrown(thrown: unknown, causesLeft = CAUSES_MAX): Thrown {
  if (thrown instanceof Refusal) return { kind: "refusal", refusal: thrown };
  const error = errorOf(thrown);
  const own = Object.entries(error).filter(([, value]) => Object(value) !== value);
  const hasCause = error.cause !== undefined && causesLeft > 0;
  return {
    kind: "error",
    classIndex: CLASSES.findIndex((one) => error instanceof one),
    message: error.message,
    stack: error.stack,
    fields: { ...Object.fromEntries(own), name: error.name },
    cause: hasCause ? packThrown(error.cause, causesLeft - 1) : null,
  };
}

export function unpackThrown(thrown: Thrown): Error | Refusal {
  if (thrown.kind === "refusal") {
    const { status, body, reason } = thrown.refusal;
    return new Refusal(status, body, reason);
  }
  const { classIndex, message, stack, fields, cause } = thrown;
  const options = cause === null ? {} : { cause: unpackThrown(cause) };
  const error: Error = Reflect.construct(Error, [message, options], CLASSES[classIndex] ?? Error);
  return Object.assign(error, fields, { stack });
}
