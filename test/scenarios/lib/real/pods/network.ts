// Stands in for a cluster's DNS, kube-proxy and load balancer. kube-proxy itself would change
// settings of the whole machine. Services still find their pods by Kubernetes' own EndpointSlices.

import { createSocket } from "node:dgram";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import type { Kubernetes } from "../../../../deploy/helm/kubernetes.ts";
import type { ScenarioContext } from "../../scenario.ts";
import { ip } from "../isolated.ts";

/** Reserved for documentation (RFC 5737), as is the API server's range for Services. */
export const POD_SUBNET = "198.51.100.0/24";
/** The address at which pods reach the Kubernetes node, and everything that runs outside pods. */
export const HOST = "198.51.100.1";
export const BRIDGE = "pods";

interface Target {
  readonly host: string;
  readonly port: number;
}

export async function makePodNetwork(): Promise<void> {
  await ip("link set lo up");
  await ip(`link add ${BRIDGE} type bridge`);
  // Without a fixed address, a bridge's changes when a pod comes or goes.
  await ip(`link set ${BRIDGE} address 02:00:00:00:00:01 up`);
  await ip(`address add ${HOST}/24 dev ${BRIDGE}`);
}

/** Lets pods reach an HTTP server on loopback. @returns its URL for them */
export async function exposeToPods(context: ScenarioContext, url: string): Promise<string> {
  const target = { host: "127.0.0.1", port: Number(new URL(url).port) };
  return `http://${HOST}:${await forward(context, { host: HOST, port: 0 }, async () => target)}`;
}

/** Makes the Services that exist now reachable by name. A load balancer listens on `HOST`. */
export async function serveServices(context: ScenarioContext, api: Kubernetes): Promise<void> {
  const addresses = new Map<string, string>();
  for (const { metadata, spec } of (await api.get("services")).items) {
    const findPod = async (): Promise<Target> => {
      const selector = `--selector=kubernetes.io/service-name=${metadata.name}`;
      const [{ endpoints, ports }] = (await api.get("endpointslices", selector)).items;
      const { addresses: pod } = endpoints.find(({ conditions }) => conditions.ready);
      return { host: pod[0], port: ports[0].port };
    };
    const [{ port }] = spec.ports;
    addresses.set(metadata.name, spec.clusterIP);
    await ip(`address add ${spec.clusterIP}/32 dev lo`);
    await forward(context, { host: spec.clusterIP, port }, findPod);
    if (spec.type === "LoadBalancer") await forward(context, { host: HOST, port }, findPod);
  }
  const dns = createSocket("udp4", (query, { port, address }) =>
    dns.send(answerTo(query, addresses), port, address),
  );
  await once(dns.bind(53, HOST), "listening");
  context.atEnd(async () => dns.close());
}

/** Passes TCP connections on. One without a target is closed. @returns the port that it listens on */
async function forward(
  { atEnd }: ScenarioContext,
  { host, port }: Target,
  findTarget: () => Promise<Target>,
): Promise<number> {
  let finding: Promise<Target> | null = null;
  const server = createServer((near) => {
    near.on("error", () => near.destroy()).unref();
    const pass = (target: Target): void => {
      const far = connect({ ...target, noDelay: true }).unref();
      // The pod has gone, so the next connection looks for its successor.
      far.on("error", () => (finding = null)).on("close", () => near.destroy());
      near.on("close", () => far.destroy());
      near.setNoDelay().pipe(far).pipe(near);
    };
    finding ??= findTarget();
    finding.then(pass, () => {
      finding = null;
      near.destroy();
    });
  });
  await once(server.listen(port, host), "listening");
  atEnd(async () => server.close());
  return (server.address() as AddressInfo).port;
}

const HEADER_BYTES = 12;
const TYPE_A = 1;

/** Answers one DNS question (RFC 1035, 4.1) by the first label of its name. */
function answerTo(query: Buffer, addresses: ReadonlyMap<string, string>): Buffer {
  const labelStart = HEADER_BYTES + 1;
  const label = query.toString("ascii", labelStart, labelStart + query.readUInt8(HEADER_BYTES));
  const nameEnd = query.indexOf(0, HEADER_BYTES) + 1;
  const address = query.readUInt16BE(nameEnd) === TYPE_A ? addresses.get(label) : undefined;
  // The query's id, "response, no error", and the numbers of questions and of three kinds of record.
  const header = [...query.subarray(0, 2), 0x81, 0x80, 0, 1, 0, address ? 1 : 0, 0, 0, 0, 0];
  const question = query.subarray(HEADER_BYTES, nameEnd + 4);
  // A pointer to the question's name, type A, class IN, a lifetime of 5 s, and the data's length.
  const record = [0xc0, HEADER_BYTES, 0, TYPE_A, 0, 1, 0, 0, 0, 5, 0, 4];
  const answer = address ? [...record, ...address.split(".").map(Number)] : [];
  return Buffer.from([...header, ...question, ...answer]);
}
