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
  "in %s mode, a value that is ten deadlines late gives the result without a timeout",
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
    const waitsFor = { kind: "values", trustees: ["trustee-3", "trustee-4"] };
    const waiting = { state: "waiting", attempt: 1, waitsFor, awaited: waitsFor.trustees };
    for (const client of [first, second])
      await soon(() => client.question("report")).toMatchObject(waiting);
    await Promise.all(nodes.map((node) => node.kill()));
    await Promise.all(nodes.map((node) => node.start()));
    const { askedAt } = await first.question("report");
    await soon(() => Date.now() - Date.parse(askedAt)).toBeGreaterThan(10 * DEADLINE_MS);
    await soon(() => first.question("report")).toMatchObject(waiting);
    expect(await first.transaction("report:1")).toBeNull();

    const answered = { state: "answered", result: { attempt: 1, value: "42" } };
    expect(await ask(third)).toMatchObject(answered);
    expect(await early).toMatchObject([answered, answered]);
    expect(await ask(fourth)).toMatchObject(answered);

    // One backend is wrong first, and one call at its node brings the result.
    const right = [first, second, third];
    await fourth.give("list", "43");
    for (const client of right)
      await soon(async () => (await client.pending()).pending).toContainEqual(
        expect.objectContaining({ question: "list" }),
      );
    const others = Promise.all(right.map((client) => client.ask("list", "42", { signal })));
    await expect(fourth.ask("list", "43", { signal })).rejects.toMatchObject({ code: "DISPUTED" });
    await soon(() => first.question("list")).toMatchObject({ waitsFor: { kind: "hold" } });
    const { nodeId } = await fourth.status();
    expect((await first.pending()).pending).toContainEqual(
      expect.objectContaining({ question: "list", dissenters: [nodeId] }),
    );
    expect(await fourth.ask("list", "42", { replaces: "43", signal })).toMatchObject(answered);
    expect(await others).toMatchObject([answered, answered, answered]);
    const { trustees, aborts } = await first.status();
    expect([trustees.filter(({ banned }) => banned), aborts.newest]).toEqual([[], []]);
  },
);
