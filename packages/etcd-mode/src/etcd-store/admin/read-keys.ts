import type { Clock, Logger } from "@quorate/core/ports";
import { EtcdHosts } from "../client/etcd-hosts.ts";
import { KeyPager } from "../client/key-pager.ts";
import { textOf } from "../client/ops.ts";

const PAGE_KEYS = 1_000;
const TIMEOUT_MS = 10_000;

/**
 * Yields every key under a prefix as text, page by page. The pages may come from different
 * revisions.
 * @throws StoreError
 */
export async function* readEtcdKeys(
  { hosts, prefix }: { readonly hosts: readonly string[]; readonly prefix: string },
  dependencies: { readonly clock: Clock; readonly logger: Logger },
): AsyncGenerator<readonly { readonly key: string; readonly value: string }[]> {
  const etcd = new EtcdHosts({ hosts, requestTimeoutMs: TIMEOUT_MS }, dependencies);
  try {
    const pager = new KeyPager(etcd, "list", prefix);
    let after: Buffer | null = null;
    do {
      const page = await pager.read(after, PAGE_KEYS);
      yield page.kvs.map(({ key, value }) => ({ key: textOf(key), value: textOf(value) }));
      after = page.next;
    } while (after !== null);
  } finally {
    etcd.close();
  }
}
