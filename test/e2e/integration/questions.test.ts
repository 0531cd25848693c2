import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { startCluster } from "@quorate/dev/cluster";
import { testClusterId } from "@quorate/testkit";
import { test } from "vitest";
import { newDirectory, started, startServers } from "./world.ts";

const DEADLINE_MS = 2_000;

test.for([
  ["etcd", 1],
  ["bft", 0],
] as const)(
  "in %s mode, a value that is ten deadlines late gives the result at the second attempt",
  { timeout: 180_000, concurrent: true },
  async ([mode, etcdMembers], { expect, signal }) => {
    // Concurrent tests need their own `expect`.
    const soon = (read) => expect.poll(read, { timeout: 60_000, interval: 100 });
    const directory = await newDirectory();
    const servers = await started(startServers(join(directory, "servers"), etcdMembers));
    const { nodes } = await started(
      startCluster({
        servers,
        directory: join(directory, "cluster"),
        clusterId: testClusterId(`questions-${mode}`),
        trustees: 4,
        threshold: 3,
        rules: { settleMs: 300, deadlineMs: DEADLINE_MS },
      }),
    );
    const [first, second, third, fourth] = nodes.map((node) => createNodeClient(node));
    const ask = (client) => client.ask("report", "42", { signal });

    const early = Promise.all([first, second].map(ask));
    const afterTimeout = { state: "waiting", attempt: 2, awaited: ["trustee-3", "trustee-4"] };
    for (const client of [first, second])
      await soon(() => client.question("report")).toMatchObject(afterTimeout);
    await Promise.all(nodes.map((node) => node.kill()));
    await Promise.all(nodes.map((node) => node.start()));
    const { askedAt } = await first.question("report");
    await soon(() => Date.now() - Date.parse(askedAt)).toBeGreaterThan(10 * DEADLINE_MS);
    expect(await first.question("report")).toMatchObject(afterTimeout);
    expect(await first.transaction("report:2")).toBeNull();

    const answered = { state: "answered", result: { attempt: 2, value: "42" } };
    expect(await ask(third)).toMatchObject(answered);
    expect(await early).toMatchObject([answered, answered]);
    expect(await ask(fourth)).toMatchObject(answered);
  },
);
