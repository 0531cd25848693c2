import { execFile } from "node:child_process";
import { hash } from "node:crypto";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { appCommand, type LocalNode, startCluster } from "@quorate/dev/cluster";
import { withChecksum } from "@quorate/evm";
import { testClusterId } from "@quorate/testkit";
import { test } from "vitest";
import { newDirectory, started, startServers } from "./world.ts";

type Row = readonly [address: string, amount: string];

const ROWS: readonly Row[] = Array.from({ length: 20_000 }, (_, at) => [
  `0x${hash("sha1", String(at))}`,
  String(10n ** 18n + BigInt(at)),
]);
const checksummed = ROWS.map(([address, amount]): Row => [withChecksum(address), amount]);
const csvOf = (rows: readonly Row[], separator = ",", end = "\n"): string =>
  [["address", "amount"], ...rows].map((row) => row.join(separator) + end).join("");

/** The same rows: shuffled, with CRLF and semicolons, in lower case, and as JSON Lines. */
const SAVED = [
  csvOf(checksummed.toSorted(([a], [b]) => (a.slice(-9) < b.slice(-9) ? -1 : 1))),
  csvOf(checksummed, ";", "\r\n"),
  csvOf(ROWS),
  checksummed.map(([address, amount]) => `${JSON.stringify({ address, amount })}\n`).join(""),
];

function quorate(node: LocalNode, ...words: string[]) {
  const line = [...appCommand("@quorate/cli"), ...words, "--config", node.configFile];
  return new Promise<{ code: unknown; stdout: string; stderr: string }>((resolve) => {
    execFile(process.execPath, line, (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, stdout, stderr }),
    );
  });
}

// Documents take the same way in both modes.
for (const [mode, etcdMembers, tags] of [
  ["etcd", 1, ["slow"]],
  ["bft", 0, []],
] as const)
  test(`in ${mode} mode, four nodes agree on a list, name the rows that differ, and serve it`, {
    timeout: 400_000,
    tags: [...tags],
  }, async ({ expect }) => {
    const directory = await newDirectory();
    const servers = await started(startServers(join(directory, "servers"), etcdMembers));
    const { nodes } = await started(
      startCluster({
        servers,
        directory: join(directory, "cluster"),
        clusterId: testClusterId(`documents-${mode}`),
        trustees: 4,
        threshold: 3,
        valueBits: 256,
      }),
    );
    const [first, second, , last] = nodes;
    const clients = nodes.map((node) => createNodeClient(node));
    const ok = async (node: LocalNode, ...words: string[]): Promise<string> => {
      const { code, stdout, stderr } = await quorate(node, ...words);
      expect(code, stdout + stderr).toBe(0);
      return stdout;
    };
    const save = (name: string, text: string): string => {
      writeFileSync(join(directory, name), text);
      return join(directory, name);
    };
    const untilDisputed = async (name: string): Promise<void> => {
      const known = async (client) =>
        (await client.question(name)).trustees.filter(({ value }) => value !== null).length;
      for (const client of clients) await expect.poll(() => known(client)).toBe(4);
    };
    const files = SAVED.map((text, at) => save(`list-${at}`, text));

    // Four ways to save the list give one value.
    await Promise.all(nodes.map((node, at) => ok(node, "ask", "same", "--list", files[at])));
    for (const client of clients)
      expect(await client.question("same")).toMatchObject({ result: { attempt: 1 } });

    // A bad file gives no value.
    const total = save("total.csv", `${SAVED[2]}Total,5\n`);
    const bad = await quorate(first, "ask", "differs", "--list", total);
    expect(bad).toMatchObject({ code: 2, stderr: expect.stringContaining("line 20002") });
    expect(await clients[0].question("differs")).toBeNull();

    // Three rows differ at one trustee, and each node names exactly those.
    const changed = [5, 9_000, 19_999];
    const wrong = ROWS.map(([key, amount], at): Row => [key, changed.includes(at) ? "1" : amount]);
    await ok(last, "ask", "differs", "--list", save("wrong.csv", csvOf(wrong)), "--no-wait");
    for (const [at, node] of nodes.slice(0, -1).entries())
      await quorate(node, "ask", "differs", "--list", files[at], "--no-wait");
    await untilDisputed("differs");
    expect((await quorate(first, "status", "differs")).stdout).toMatch(/quorate.* diff differs/);
    for (const node of nodes) {
      const { code, stdout } = await quorate(node, "diff", "differs", "--json");
      const named = JSON.parse(stdout).others.map(({ difference }) =>
        difference.rows.map(({ key }) => key),
      );
      expect([code, named]).toEqual([1, [changed.map((at) => ROWS[at][0]).toSorted()]]);
    }
    await ok(last, "ask", "differs", "--list", files[3], "--replace");
    const { value } = await clients[3].question("differs");
    await Promise.all(clients.map((client) => client.ask("differs", value)));
    expect(await ok(last, "diff", "differs")).toContain(
      "no trustee is known to have another value",
    );

    // Another trustee's text reaches the terminal as text.
    const reports = ["fine\n", "fine\n", "fine\r\n", "fine\n\u001b[2m\u001b]0;title\u0007\n"];
    for (const [at, node] of [...nodes.entries()].toReversed())
      await quorate(node, "ask", "report", "--document", save(`r-${at}`, reports[at]), "--no-wait");
    await untilDisputed("report");
    const { stdout: lines } = await quorate(first, "diff", "report");
    expect(lines).toContain("they differ only in the line ends");
    expect(lines).toContain(String.raw`there line 2: \u001b[2m\u001b]0;title\u0007`);

    // A node that has lost its store serves the list again.
    await second.stop();
    rmSync(join(dirname(second.configFile), "votes.journal.documents"), { recursive: true });
    await second.start();
    const [key, amount] = ROWS[9_000];
    const served = () => clients[1].row("differs", key).catch((error) => error.message);
    await expect.poll(served, { interval: 500 }).toMatchObject({ row: [key, amount] });
    await ok(second, "documents", "save", "differs", join(directory, "saved.csv"));
    expect(readFileSync(join(directory, "saved.csv"), "utf8")).toContain(`${key},${amount}\n`);
    expect((await quorate(second, "doctor")).stdout).toMatch(/documents +ok +1 in /);

    // With all nodes stopped, the static files and the chain give the same proof.
    const site = join(directory, "site");
    await ok(second, "documents", "publish", "differs", site);
    const proven = await served();
    await Promise.all(nodes.map((node) => node.stop()));
    const fromSite = ["documents", "row", "differs", key, "--from", site, "--json"];
    expect(JSON.parse(await ok(first, ...fromSite))).toEqual(proven);
    const unrecorded = await quorate(first, ...fromSite.with(2, "report"));
    expect(unrecorded).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("no final result"),
    });
  });
