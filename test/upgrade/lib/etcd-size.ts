import type { Reader } from "./fixtures.ts";
import type { Release } from "./releases.ts";

const MODULE = "platform/src/settings/charter/etcd-size.ts";

export async function writeEtcdSize({ load }: Release, file: string): Promise<void> {
  const { keepingEtcdSize } = await load(MODULE);
  await keepingEtcdSize({ chartersFile: file.replace(/\.etcd$/, "") }).storeSize(3);
}

export const ETCD_SIZE_READERS: Readonly<Record<string, Reader>> = {
  "charters.json.etcd": async ({ load }, path) => {
    const { readEtcdSize } = await load(MODULE);
    return readEtcdSize({ chartersFile: path("made/charters.json") });
  },
};
