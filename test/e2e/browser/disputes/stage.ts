// What the steps of a dispute share: a cluster of four, its pages, and their commands.
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { createNodeClient } from "@quorate/api";
import { appCommand, type LocalCluster } from "@quorate/dev/cluster";
import type { Harness } from "../harness.ts";

export type Stage = ReturnType<typeof stageOf>;

export function stageOf(harness: Harness, cluster: LocalCluster) {
  const { page } = harness;
  const { nodes } = cluster;
  const dialog = page.locator("dialog");
  /** Runs a command line of `quorate` at a trustee. */
  const run = (at: number, line: string) => {
    const words = [...line.split(" ").slice(1), "--config", nodes[at].configFile];
    return promisify(execFile)(process.execPath, [...appCommand("@quorate/cli"), ...words]);
  };
  return {
    ...harness,
    cluster,
    dialog,
    run,
    clients: nodes.map((node) => createNodeClient(node)),
    /** Loads a trustee's page at an address. */
    visit: async (at: number, address: string): Promise<void> => {
      await page.goto("about:blank");
      const token = new URL(nodes[at].pageUrl).hash.slice(1);
      await page.goto(`${nodes[at].url}/${address}${address.includes("?") ? "&" : "?"}${token}`);
      await page.locator("#filter").waitFor();
    },
    /** Waits until the page gives a command like this, and returns it. */
    commandLike: (like: RegExp): Promise<string> =>
      page.locator("[data-command] code").filter({ hasText: like }).textContent(),
    closeDialog: async (): Promise<void> => {
      await page.keyboard.press("Escape");
      await dialog.waitFor({ state: "detached" });
    },
  };
}
