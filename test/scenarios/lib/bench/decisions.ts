import { connect } from "node:http2";
import type { Places } from "../check/find.ts";

// etcd's watch by bare gRPC. The JSON gateway and the client library both cost CPU that the nodes need.

/** A gRPC message follows one byte of flags and four of length. */
const HEAD_BYTES = 5;
/** Numbers of fields in etcd's `rpc.proto` and `kv.proto`. */
const FIELD = { create: 1, key: 1, rangeEnd: 2, events: 11, kv: 2, value: 5 } as const;

/**
 * Reports each id of a cluster that reaches its threshold, from now on. Resolves when the watch stands.
 * @returns ends the watch, and throws if it broke before
 */
export async function watchDecisions(
  { etcd, clusterId }: Pick<Places, "etcd" | "clusterId">,
  onDecided: (txId: string) => void,
): Promise<() => void> {
  const statuses = `/quorate/${clusterId}/transaction_status`;
  const standing = Promise.withResolvers<void>();
  let failure: Error | null = null;
  const fail = (cause?: unknown): void => {
    failure ??= new Error("the watch of decisions in etcd broke", { cause });
    standing.reject(failure);
  };
  const session = connect(etcd[0] ?? "").on("error", fail);
  const stream = session.request({
    ":method": "POST",
    ":path": "/etcdserverpb.Watch/Watch",
    "content-type": "application/grpc",
    te: "trailers",
  });
  let unread = Buffer.alloc(0);
  stream.on("error", fail).on("end", fail);
  stream.on("data", (chunk: Buffer) => {
    standing.resolve();
    unread = Buffer.concat([unread, chunk]);
    while (unread.length >= HEAD_BYTES) {
      const end = HEAD_BYTES + unread.readUInt32BE(1);
      if (unread.length < end) return;
      const events = fieldsOf(unread.subarray(HEAD_BYTES, end), FIELD.events);
      for (const kv of events.flatMap((event) => fieldsOf(event, FIELD.kv)))
        if (String(fieldsOf(kv, FIELD.value)[0]) === "THRESHOLD_REACHED")
          onDecided(String(fieldsOf(kv, FIELD.key)[0]).slice(statuses.length + 1));
      unread = unread.subarray(end);
    }
  });
  // "0" is the character after "/".
  const range = [...field(FIELD.key, `${statuses}/`), ...field(FIELD.rangeEnd, `${statuses}0`)];
  const request = field(FIELD.create, range);
  stream.write(Buffer.from([0, 0, 0, request.length >> 8, request.length & 0xff, ...request]));
  await standing.promise;
  return () => {
    const broken = failure;
    session.destroy();
    if (broken !== null) throw broken;
  };
}

/** A protobuf field of 16 KiB at most. Its length always takes two bytes. */
function field(number: number, content: string | readonly number[]): readonly number[] {
  const bytes = typeof content === "string" ? [...Buffer.from(content)] : content;
  return [(number << 3) | 2, 0x80 | (bytes.length & 0x7f), bytes.length >> 7, ...bytes];
}

/** The bytes of each field with this number. A watch's messages hold only varints and bytes. */
function fieldsOf(message: Buffer, number: number): readonly Buffer[] {
  const found: Buffer[] = [];
  let at = 0;
  const varint = (): number => {
    let value = 0;
    for (let weight = 1; ; weight *= 0x80) {
      const byte = message.readUInt8(at++);
      value += (byte & 0x7f) * weight;
      if (byte < 0x80) return value;
    }
  };
  while (at < message.length) {
    const [tag, length] = [varint(), varint()];
    if ((tag & 7) === 0) continue;
    if (tag >> 3 === number) found.push(message.subarray(at, at + length));
    at += length;
  }
  return found;
}
