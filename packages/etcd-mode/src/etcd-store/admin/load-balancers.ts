import type { Answer } from "../client/choose-cluster.ts";
import type { EtcdHosts } from "../client/etcd-hosts.ts";

/**
 * How many new connections are opened to test whether an address is a load balancer. A balancer
 * that picks one of three members at random goes undetected once in 243 cases.
 */
const FIRST_CONNECTIONS = 5;

/** Recognizes addresses that lead to several members, such as a Kubernetes Service. */
export class LoadBalancers {
  readonly #hosts: EtcdHosts;
  /** For each address that has been examined, whether it has led to more than one member. */
  readonly #verdicts = new Map<string, boolean>();

  constructor(hosts: EtcdHosts) {
    this.#hosts = hosts;
  }

  /**
   * Whether the host is a load balancer, judged by whether a new connection reaches another etcd
   * member. Each connection costs etcd a login, so later calls try only one, and a positive result
   * is remembered.
   */
  async includes({ url, identity }: Answer): Promise<boolean> {
    const connections = this.#verdicts.has(url) ? 1 : FIRST_CONNECTIONS;
    let isBalancer = this.#verdicts.get(url) ?? false;
    for (let tried = 0; tried < connections && !isBalancer; tried++) {
      const endpoint = this.#hosts.openEndpoint(url);
      const other = await endpoint.identify().catch(() => null);
      endpoint.close();
      if (other === null) break;
      isBalancer = other.clusterId === identity.clusterId && other.memberId !== identity.memberId;
    }
    this.#verdicts.set(url, isBalancer);
    return isBalancer;
  }
}
