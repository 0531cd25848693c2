import { isIP } from "node:net";
import { checkServerIdentity } from "node:tls";
import { Etcd3, type IOptions } from "etcd3";

/**
 * The TLS server name that is sent to a member which is given by its IP address. gRPC always sends
 * a name, and TLS forbids an address there, which Node enforces. No host can have this name.
 */
const PLACEHOLDER_NAME = "etcd.invalid";

/** The internal way to gRPC's options for verifying a certificate, which etcd3 does not pass on. */
interface ConnectionPool {
  readonly hosts: readonly {
    readonly channelCredentials: {
      /** Undefined without TLS. */
      readonly verifyOptions?: { checkServerIdentity?: typeof checkServerIdentity };
    };
  }[];
}

/** Creates a client for one member. Over TLS, the certificate must name the host of `url`. */
export function openClient(url: string, options: Omit<IOptions, "hosts">): Etcd3 {
  const address = new URL(url).hostname.replace(/^\[(.*)\]$/, "$1");
  if (isIP(address) === 0) return new Etcd3({ ...options, hosts: url });
  const grpcOptions = { ...options.grpcOptions, "grpc.ssl_target_name_override": PLACEHOLDER_NAME };
  const client = new Etcd3({ ...options, hosts: url, grpcOptions });
  const pool: ConnectionPool = Reflect.get(client, "pool");
  for (const { channelCredentials } of pool.hosts) {
    const { verifyOptions } = channelCredentials;
    if (verifyOptions === undefined) continue;
    verifyOptions.checkServerIdentity = (_name, shown) => checkServerIdentity(address, shown);
  }
  return client;
}
