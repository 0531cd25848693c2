import type { KadDHTComponents } from "@libp2p/kad-dht";

type Datastore = KadDHTComponents["datastore"];

/**
 * A DHT datastore that stores nothing. The cluster uses the DHT only to find peers, but the
 * protocol would let any peer store unlimited records and provider entries in every node's memory.
 */
export function forgetfulDatastore(): Datastore {
  const notFound = (): never => {
    throw Object.assign(new Error("this DHT datastore stores no records"), {
      name: "NotFoundError",
    });
  };
  const datastore: Datastore = {
    put: (key) => key,
    get: notFound,
    has: () => false,
    delete: () => {},
    async *putMany(source) {
      for await (const { key } of source) yield key;
    },
    async *getMany(source) {
      for await (const _key of source) yield notFound();
    },
    async *deleteMany(source) {
      for await (const key of source) yield key;
    },
    batch: () => ({ put: () => {}, delete: () => {}, commit: () => {} }),
    async *query() {},
    async *queryKeys() {},
  };
  return datastore;
}
