import { dirname, join } from "node:path";
import { unwrap } from "@quorate/core";
import { jsonOf } from "./file-readers.ts";
import type { Reader } from "./fixtures.ts";
import type { Release } from "./releases.ts";

const MODULE = "platform/src/files/lists/index.ts";
const address = (digit: number): string => `0x${String(digit).repeat(40)}`;
const filesIn = (directory: string) => ({
  listPath: join(directory, "payouts.list"),
  indexPath: join(directory, "payouts.list.index"),
});

async function saveIn({ load }: Release, directory: string): Promise<unknown> {
  const { saveList } = await load(MODULE);
  const text = `${address(3)},${2n ** 255n}\n${address(1)},0\n${address(2)},7\n`;
  return unwrap(await saveList([Buffer.from(text)], filesIn(directory)));
}

export async function writeList(release: Release, file: string): Promise<void> {
  await saveIn(release, dirname(file));
}

export async function writePublished(release: Release, manifest: string): Promise<void> {
  const { writePublishedList } = await release.load(MODULE);
  const site = dirname(manifest);
  const summary = await saveIn(release, dirname(site));
  await writePublishedList(filesIn(dirname(site)), site, { summary, name: "may" });
}

const WANTED = {
  root: "0x4b5abb7d529b2807816646e2523230010c6d92102e84a42238bf20903c066f1e",
  types: ["address", "uint256"],
  key: address(2),
};

export const LIST_READERS: Readonly<Record<string, Reader>> = {
  "a list with its index": async ({ load }, path) => {
    const { findRow } = await load(MODULE);
    return unwrap(await findRow(filesIn(path("made")), WANTED));
  },
  "a published list": async ({ load }, path) => {
    const { findPublishedRow } = await load("core/src/index.ts");
    const read = async (name: string) => jsonOf(path(`made/published/${name}`));
    return unwrap(await findPublishedRow(read, WANTED));
  },
};
