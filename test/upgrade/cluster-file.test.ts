import { cpSync, existsSync } from "node:fs";
import { unwrap } from "@quorate/core";
import { describe, expect, test } from "vitest";
import { jsonOf } from "./lib/file-readers.ts";
import { readFixture } from "./lib/fixtures.ts";
import { CURRENT, RELEASED } from "./lib/releases.ts";

describe.each(RELEASED)("an operator's directory of $version", (tag) => {
  test.each(["etcd", "trustees"])("gets a cluster.json with --order %s", async (order) => {
    await readFixture(tag, CURRENT, async ({ load }, path) => {
      const { publishClusterFile } = await load("cli/src/cluster/join/publish.ts");
      const { loadClusterFile } = await load("platform/src/files/cluster-file.ts");
      const founders = jsonOf(path(`${order}/charter.json`)).document.trustees.map(
        ({ nodeId }) => nodeId,
      );
      // A fixture keeps only the first founder's folder.
      for (const name of founders.filter((one) => !existsSync(path(`${order}/${one}`))))
        cpSync(path(`${order}/trustee-1`), path(`${order}/${name}`), { recursive: true });

      const published = await publishClusterFile(path(order));
      const file = unwrap(loadClusterFile(published.path));
      const node = jsonOf(path(`${order}/trustee-1/node.json`));
      expect(published.members).toEqual(founders);
      expect(file.charter.fingerprint).toBe(node.charter);
      expect(file.chain.contractAddress).toBe(node.chain.contractAddress.toLowerCase());
      expect(file.members[0].address).toBe(node.network.listen[0]);
      expect(file.members[0].box === null).toBe(order === "trustees");
      return null;
    });
  });
});
