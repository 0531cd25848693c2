import { toStoreError } from "../store-error.ts";
import { GuardedClient } from "./guarded-client.ts";
import { connectionPlan, type PostgresServer } from "./server.ts";

const TIMEOUT_MS = 3_000;

/** A remote server that needs verified TLS by default, and can't give it. */
export interface UnverifiedServer {
  readonly host: string;
  readonly message: string;
}

/**
 * Tries each of a URL's servers for which TLS is only the default. That includes standbys, which a
 * pool would not dial before a failover. A server that does not answer is not listed.
 * @throws StoreError REFUSED if the URL is invalid
 */
export async function findUnverifiedServers(server: PostgresServer): Promise<UnverifiedServer[]> {
  const tries = connectionPlan(server).hosts.map(async (place) => {
    const { config, remoteHost } = connectionPlan(server, place);
    if (remoteHost === null) return [];
    const options = { ...config, ...place, connectionTimeoutMillis: TIMEOUT_MS };
    const client = new GuardedClient(server, options);
    client.on("error", () => undefined);
    try {
      await client.connect();
      await client.end();
      return [];
    } catch (error) {
      const { diagnosis, message } = toStoreError(error, "the login");
      if (diagnosis !== "postgres-certificate") return [];
      return [{ host: remoteHost, message: `postgres.url: ${message}` }];
    }
  });
  return (await Promise.all(tries)).flat();
}
