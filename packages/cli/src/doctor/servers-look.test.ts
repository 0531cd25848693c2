import { writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { quorate, serve, useScratch } from "../testing/fixtures.ts";
import type { DoctorCheck } from "./check.ts";

const AWAY = "127.0.0.1:9";

const at = useScratch();

async function doctor(file: string): Promise<readonly string[]> {
  const { code, stdout } = await quorate("doctor", "--config", at(file), "--json");
  expect(code).toBe(1);
  const checks: readonly DoctorCheck[] = JSON.parse(stdout).checks;
  return checks.map(({ name, level, detail }) => `${level} ${name}: ${detail}`);
}

test("servers are looked at although the contract's address is missing", async () => {
  const { host } = new URL(await serve((_request, response) => response.writeHead(401).end("{}")));
  const settings = {
    etcd: { hosts: [`http://${AWAY}`] },
    postgres: { url: `postgres://quorate@${AWAY}/quorate` },
    chain: { rpcUrls: [`http://${host}/s3cret-key`], chainId: 1 },
  };
  writeFileSync(at("submitter.json"), JSON.stringify(settings));
  const told = await doctor("submitter.json");
  expect(told).toContainEqual(
    expect.stringMatching(/^fail config: chain\.contractAddress: is missing/),
  );
  expect(told.slice(-3)).toEqual([
    expect.stringMatching(/^fail etcd: no endpoint answers: 127\.0\.0\.1:9 \(/),
    expect.stringMatching(/^fail postgres: PostgreSQL at 127\.0\.0\.1:9: .*ECONNREFUSED/),
    `fail rpc ${host}: ${host}: it refuses the key in this URL (HTTP 401)`,
  ]);
});

test("a file that is not there is the only thing that is told", async () => {
  expect(await doctor("nowhere.json")).toEqual([
    "fail config: (file): can't be read: there is no such file",
  ]);
});
