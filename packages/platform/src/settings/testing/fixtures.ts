import { writeFileSync } from "node:fs";
import { scratchFile } from "@quorate/testkit";
import { vi } from "vitest";
import type { z } from "zod";
import { readCommandLine } from "../app-command.ts";

export const ADDRESS = `0x${"c0".repeat(20)}`;
const COMMON = {
  clusterId: "demo",
  charter: `0x${"1c".repeat(32)}`,
  chain: { rpcUrls: ["http://127.0.0.1:8545"], chainId: 1, contractAddress: ADDRESS },
  etcd: { hosts: ["http://127.0.0.1:2379"] },
};
const network = { listen: ["/ip4/127.0.0.1/tcp/4001"] };
/** The least that a node needs. */
export const NODE = { ...COMMON, nodeId: "trustee-1", keyFile: "node.key", network };
/** The least that a submitter needs, but for its key. */
export const KEYLESS = { ...COMMON, postgres: { url: "postgres://127.0.0.1/quorate" } };

export function fileOf(content: object | string, file = scratchFile("config.json")): string {
  writeFileSync(file, typeof content === "string" ? content : JSON.stringify(content));
  return file;
}

/** What a program makes of its command line, and what it prints. */
export function runWith(
  schema: z.ZodType,
  argv: readonly string[],
  env: NodeJS.ProcessEnv = {},
  usualFile?: string,
) {
  let printed = "";
  for (const stream of [process.stdout, process.stderr])
    vi.spyOn(stream, "write").mockImplementation((chunk) => Boolean((printed += String(chunk))));
  const app = {
    name: "quorate",
    description: "",
    version: "1.2.3",
    schema,
    ...(usualFile && { usualFile }),
  };
  const line = readCommandLine(app, argv, { ...env });
  vi.restoreAllMocks();
  return { line, printed };
}
