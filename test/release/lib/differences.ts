// Types by which the compiler names each member that has changed. It would itself report only the
// first, and an exception for that one would hide the others. types.ts compiles this with its probes.

/** The words for what keeps a value of today's type from fitting the released one. */
export interface Read {
  missing: "is gone";
  optional: "is now optional";
  unknownCase: "gains a case";
  reversed: Made;
}

/** The same for a value of the released type, which a program gives to today's code. */
export interface Made {
  missing: "is new and required";
  optional: "is now required";
  unknownCase: "loses a case";
  reversed: Read;
}

type Words = Read | Made;
type Fn = (...args: never) => unknown;
type Or<Found, Otherwise> = [Found] extends [never] ? Otherwise : Found;

/**
 * Why a `From` is no `To`: a union of texts such as "Chain.resultGas() gains a case", and `never` if
 * it is one. A path has `()` for a result, `(0)` for an argument and `[]` for an element.
 * `(*)` stands for generic arguments, which the compiler compares only as a whole.
 */
export type Differences<To, From, At extends string, W extends Words, Depth extends 0[] = []> = [
  From,
] extends [To]
  ? never
  : Depth["length"] extends 8
    ? `${At} has changed`
    : Or<OfEachCase<To, From, At, W, [...Depth, 0]>, `${At} has changed`>;

type OfEachCase<To, From, At extends string, W extends Words, Depth extends 0[]> = From extends To
  ? never
  : [Counterpart<To, From>] extends [never]
    ? `${At} ${W["unknownCase"]}`
    : Or<Inside<Counterpart<To, From>, From, At, W, Depth>, `${At} has changed`>;

/** The cases of `To` that have the same form as `From`. */
type Counterpart<To, From> = From extends string | number | bigint
  ? never
  : From extends Fn
    ? Extract<To, Fn>
    : From extends { readonly kind: infer Kind extends string }
      ? Tagged<To, "kind", Kind>
      : From extends { readonly type: infer Type extends string }
        ? Tagged<To, "type", Type>
        : From extends { readonly ok: infer Ok extends boolean }
          ? Tagged<To, "ok", Ok>
          : From extends object
            ? Or<WithKeys<To, keyof From>, Extract<To, object>>
            : never;

type WithKeys<To, Key> = To extends object
  ? [keyof To, Key] extends [Key, keyof To]
    ? To
    : never
  : never;

type Tagged<To, Tag extends string, Value> = To extends { readonly [K in Tag]: infer Own }
  ? [Own & Value] extends [never]
    ? never
    : To
  : Extract<To, object>;

type Inside<To, From, At extends string, W extends Words, Depth extends 0[]> = [To, From] extends [
  (...args: infer Given) => infer Expected,
  (...args: infer Taken) => infer Returned,
]
  ? Or<
      | OfArguments<Taken, Given, At, W["reversed"], Depth>
      | ([void] extends [Expected] ? never : Differences<Expected, Returned, `${At}()`, W, Depth>),
      `${At}(*) has changed`
    >
  : [To, From] extends [Promise<infer Expected>, Promise<infer Resolved>]
    ? Differences<Expected, Resolved, At, W, Depth>
    : [To, From] extends [Iterable<infer Expected>, Iterable<infer Element>]
      ? Differences<Expected, Element, `${At}[]`, W, Depth>
      : OfMembers<To, From, At, W, Depth>;

type OfMembers<To, From, At extends string, W extends Words, Depth extends 0[]> = {
  [K in keyof To & string]: OfMember<To, From, K, `${At}.${NameOf<K>}`, W, Depth>;
}[keyof To & string];

type NameOf<Key extends string> = string extends Key ? "*" : Key;

type OfArguments<To, From, At extends string, W extends Words, Depth extends 0[]> = {
  [K in keyof To & `${number}`]: OfMember<To, From, K, `${At}(${K})`, W, Depth>;
}[keyof To & `${number}`];

type OfMember<
  To,
  From,
  K extends keyof To,
  At extends string,
  W extends Words,
  Depth extends 0[],
> = K extends keyof From
  ?
      | ([IsOptional<To, K>, IsOptional<From, K>] extends [false, true]
          ? `${At} ${W["optional"]}`
          : never)
      | Differences<Required<Pick<To, K>>[K], Required<Pick<From, K>>[K], At, W, Depth>
  : IsOptional<To, K> extends true
    ? never
    : `${At} ${W["missing"]}`;

type IsOptional<T, K extends keyof T> = Record<never, never> extends Pick<T, K> ? true : false;

/** The members that are gone. An optional one can be, and the types still fit. */
export type Gone<
  Before,
  Now,
  At extends string,
> = `${At}.${NameOf<Exclude<Keys<Before>, Keys<Now>> & string>} is gone`;

type Keys<T> = T extends object ? keyof T : never;

/** A constant may come to hold other numbers and words, and more of them. */
export type Constant<T> = T extends Fn ? T : Wide<T>;

type Wide<T> = T extends string
  ? string
  : T extends number
    ? number
    : T extends bigint
      ? bigint
      : // oxlint-disable-next-line typescript/no-unsafe-function-type -- a class is one too
        T extends Function | { _zod: unknown }
        ? unknown
        : T extends readonly (infer Element)[]
          ? readonly Wide<Element>[]
          : { readonly [K in keyof T]: Wide<T[K]> };
