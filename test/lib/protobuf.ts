/** As much of protobuf as GossipSub's RPC needs, by hand: an attacker must be able to get it wrong. */

/** A varint. @param value a whole number from 0 up */
export function varint(value: number): Uint8Array {
  const out: number[] = [];
  let rest = value;
  while (rest > 0x7f) {
    out.push((rest % 0x80) | 0x80);
    rest = Math.floor(rest / 0x80);
  }
  out.push(rest);
  return Uint8Array.from(out);
}

/** A length-delimited field. */
export function bytesField(number: number, value: Uint8Array): Uint8Array {
  return Buffer.concat([varint(number * 8 + 2), varint(value.length), value]);
}

/** A varint field. */
export function numberField(number: number, value: number): Uint8Array {
  return Buffer.concat([varint(number * 8), varint(value)]);
}

export function textField(number: number, value: string): Uint8Array {
  return bytesField(number, Buffer.from(value, "utf8"));
}

/** The length-delimited fields of a message, in order; others are skipped. Null when it is none. */
export function readFields(
  message: Uint8Array,
): readonly { readonly number: number; readonly value: Uint8Array }[] | null {
  const fields: { number: number; value: Uint8Array }[] = [];
  let at = 0;
  while (at < message.length) {
    const tag = readVarint(message, at);
    if (tag === null) return null;
    const wireType = tag.value % 8;
    const next = readVarint(message, tag.end);
    if (next === null || (wireType !== 0 && wireType !== 2)) return null;
    at = next.end;
    if (wireType === 0) continue;
    if (at + next.value > message.length) return null;
    fields.push({
      number: Math.floor(tag.value / 8),
      value: message.slice(at, at + next.value),
    });
    at += next.value;
  }
  return fields;
}

/** The varint at a place and where it ends; null when it is cut short. */
export function readVarint(
  bytes: Uint8Array,
  start: number,
): { readonly value: number; readonly end: number } | null {
  let value = 0;
  let factor = 1;
  for (let at = start; at < Math.min(bytes.length, start + 7); at++) {
    const byte = bytes[at] ?? 0;
    value += (byte & 0x7f) * factor;
    if (byte < 0x80) return { value, end: at + 1 };
    factor *= 0x80;
  }
  return null;
}

/** A published message as GossipSub writes it; what is null is left out. */
export interface RawMessage {
  readonly from: Uint8Array | null;
  readonly data: Uint8Array | null;
  readonly sequenceNumber: Uint8Array | null;
  readonly topic: string;
  readonly signature: Uint8Array | null;
  readonly key: Uint8Array | null;
}

export function writeMessage(message: RawMessage): Uint8Array {
  const { from, data, sequenceNumber, topic, signature, key } = message;
  const fields = [from, data, sequenceNumber, Buffer.from(topic), signature, key];
  return Buffer.concat(fields.flatMap((v, i) => (v === null ? [] : [bytesField(i + 1, v)])));
}

export interface RawRpc {
  readonly messages: readonly Uint8Array[];
  /** Topics that are subscribed to, or not any more. */
  readonly subscriptions?: readonly string[];
  /** A whole control message. */
  readonly control?: Uint8Array;
}

export function writeRpc({ messages, subscriptions = [], control }: RawRpc): Uint8Array {
  return Buffer.concat([
    ...subscriptions.map((topic, i) =>
      bytesField(1, Buffer.concat([numberField(1, i % 2), bytesField(2, Buffer.from(topic))])),
    ),
    ...messages.map((message) => bytesField(2, message)),
    ...(control === undefined ? [] : [bytesField(3, control)]),
  ]);
}

/** Offers, requests, grafts and prunes of so many ids each. */
export function writeControl(topic: string, ids: readonly Uint8Array[]): Uint8Array {
  const text = bytesField(1, Buffer.from(topic));
  return Buffer.concat([
    bytesField(1, Buffer.concat([text, ...ids.map((id) => bytesField(2, id))])),
    bytesField(2, Buffer.concat(ids.map((id) => bytesField(1, id)))),
    bytesField(3, text),
    bytesField(4, Buffer.concat([text, numberField(3, Number.MAX_SAFE_INTEGER)])),
    bytesField(5, Buffer.concat(ids.map((id) => bytesField(1, id)))),
  ]);
}
