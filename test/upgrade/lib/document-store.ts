import { writeFileSync } from "node:fs";
import { dirname } from "node:path";
import type { Reader } from "./fixtures.ts";
import type { Release } from "./releases.ts";

const MODULE = "platform/src/journals/index.ts";
const OPTIONS = { cluster: `0x${"9".repeat(64)}`, bytesMax: 2 ** 20 };
const REPORT = { name: "report", value: 2n ** 255n, form: "sha256", role: "result", atMs: 1_000 };
const PAYOUT = { ...REPORT, name: "payout", form: "list(address,uint256)", role: "given" };

export async function writeDocumentStore({ load }: Release, catalog: string): Promise<void> {
  const { DocumentStore, sealFile } = await load(MODULE);
  const store = new DocumentStore(dirname(catalog), OPTIONS);
  await store.open();
  for (const use of [REPORT, PAYOUT]) {
    const draft = store.newDraft();
    const sealed = (path: string) => {
      writeFileSync(path, use.name);
      return sealFile(path);
    };
    const list =
      use === PAYOUT
        ? { index: await sealed(draft.indexPath), rows: 1, totals: [null, "5"] }
        : null;
    store.keep(use, draft, { content: await sealed(draft.path), list });
  }
  store.putUse({ ...REPORT, name: "missing", value: 0n, role: "compared" });
  await store.close();
}

export const DOCUMENT_READERS: Readonly<Record<string, Reader>> = {
  "votes.journal.documents/catalog.db": async ({ load }, path) => {
    const { DocumentStore } = await load(MODULE);
    const store = new DocumentStore(path("made/votes.journal.documents"), OPTIONS);
    await store.open();
    try {
      const read = async (use: object) => {
        const document = store.get(use);
        const isIntact = document && (await store.verify(document));
        return { use, isIntact, content: document?.content, list: document?.list };
      };
      return await Promise.all(store.listUses({ limit: 9 }).map(read));
    } finally {
      await store.close();
    }
  },
};
