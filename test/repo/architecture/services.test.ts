import { expect, it } from "vitest";
import { parse } from "yaml";
import { find, read } from "./lint.ts";

const units = find("deploy/systemd/*.service");

it.each(units)("systemd never gives up on %s, however long an outage lasts", (name) => {
  const settings = read(name).split("\n");
  expect(settings).toContain("StartLimitIntervalSec=0");
  expect(settings).toContain("Restart=always");
});

it.each(units)("%s looks up names as the containers do", (name) => {
  const { node } = parse(read("deploy/trustee/compose.yml")).services;
  expect(read(name)).toContain(`UV_THREADPOOL_SIZE=${node.environment.UV_THREADPOOL_SIZE} `);
  expect(read(name)).toContain(`"RES_OPTIONS=${node.dns_opt.join(" ")}"`);
});

it("compose starts every service again that is meant to run, and every task that failed", () => {
  const { services } = parse(read("docker-compose.yml"), { merge: true });
  const isAwaited = (name: string): boolean =>
    Object.values<{ depends_on?: Record<string, { condition: string }> }>(services).some(
      ({ depends_on }) => depends_on?.[name]?.condition === "service_completed_successfully",
    );
  for (const [name, { restart }] of Object.entries<{ restart?: string }>(services))
    expect([name, restart]).toEqual([
      name,
      isAwaited(name) || name === "anvil-setup" ? "on-failure" : "unless-stopped",
    ]);
});
