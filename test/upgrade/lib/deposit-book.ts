import type { Reader } from "./fixtures.ts";
import type { Release } from "./releases.ts";

const MODULE = "bridge/src/observer/tracker/deposit-book.ts";
const ROUTE = "a route";
const hash = (digit: string): string => `0x${digit.repeat(64)}`;
const address = (digit: string): string => `0x${digit.repeat(40)}`;
const HELD = {
  key: hash("1"),
  logHash: hash("2"),
  transactionHash: hash("3"),
  block: 7,
  attempt: 2,
  seenMs: 1_000,
  stage: "held",
  stageSinceMs: 3_000,
  dueMs: 4_000,
  log: { transactionHash: hash("3"), ordinal: 1, topics: [hash("4")], data: "0x05" },
  to: address("6"),
  amount: 10n ** 30n,
  asset: address("7"),
  detail: { untilMs: 9_000, approvals: { given: 1, required: 2, missing: [address("8")] } },
  recordedMs: 2_000,
  heldMs: 3_000,
  paidMs: null,
  paidIn: null,
};

export async function writeDepositBook({ load }: Release, file: string): Promise<void> {
  const { DepositBook } = await load(MODULE);
  const book = new DepositBook(file, ROUTE);
  book.put(HELD);
  book.put({ ...HELD, key: hash("9"), stage: "paid", paidMs: 5_000, paidIn: hash("a") });
  book.setNote("copied", { position: 2, key: hash("9") });
  book.close();
}

export const DEPOSIT_READERS: Readonly<Record<string, Reader>> = {
  "*.deposits.db": async ({ load }, path) => {
    const { DepositBook } = await load(MODULE);
    const book = new DepositBook(path("made/observer.deposits.db"), ROUTE);
    try {
      const deposits = book.find({ by: "all", value: null, before: null, limit: 10 });
      return { deposits, paid: book.count("paid"), copied: book.note("copied") };
    } finally {
      book.close();
    }
  },
};
