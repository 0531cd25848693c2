import { writeFileSync } from "node:fs";
import type { Reader } from "./fixtures.ts";
import type { Release } from "./releases.ts";

const MODULE = "cli/src/commands/bridge/bridge-file.ts";
const address = (digit: number): string => `0x${String(digit).repeat(40)}`;

/** A file as a person writes it, with what `bridge deploy` adds. */
export async function writeBridgeFile({ load }: Release, file: string): Promise<void> {
  const { readBridgeFile, saveBridgeFile, withGroups } = await load(MODULE);
  const written = {
    name: "dollars",
    source: {
      chainId: 1,
      address: address(1),
      event: "Deposit(address indexed to, uint256)",
      startBlock: 5,
      finality: 12,
    },
    destination: { chainId: 2, quiet: true },
    guard: {
      owner: address(2),
      delay: "24h",
      guardians: { anna: address(3) },
      allowances: [{ asset: "native", capacity: "0.5 tokens", refill: "1d" }],
    },
    arguments: { token: address(4) },
  };
  writeFileSync(file, JSON.stringify(written));
  const cluster = { id: "prod", recorder: address(5) };
  const deployment = { address: address(6), block: 7, payer: address(7), nonce: 0 };
  await saveBridgeFile(withGroups(readBridgeFile(file), { cluster, deployment }));
}

export const BRIDGE_READERS: Readonly<Record<string, Reader>> = {
  "bridge.json": async ({ load }, path) =>
    (await load(MODULE)).readBridgeFile(path("made/bridge.json")).bridge,
};
