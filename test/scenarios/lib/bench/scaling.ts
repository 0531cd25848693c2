import { countWork, type Work } from "./count-work.ts";
import { exponentOf } from "./growth.ts";
import { type Part, table } from "./part.ts";

const SIZES = [5, 10, 20, 50, 100];
const ORDERS = ["etcd", "trustees"] as const;
const COUNTS = ["messages", "bytes", "signatureChecks", "storeOperations", "blocks"] as const;

type Row = Work & { readonly nodes: number };

export const scaling: Part = {
  name: "scaling",
  question: "How does one node's work for one id grow up to 100 trustees, in both ordering modes?",
  minutesMax: 60,
  measure: async ({ say, signal }, options) => {
    const { nodes: largest = 100, rate: idsPerSecond = 1, seconds = 10 } = options;
    const sizes = [...SIZES.filter((size) => size < largest), largest];
    const ids = idsPerSecond * seconds;
    const figures: Record<string, object> = {};
    const lines: string[] = [];
    for (const order of options.order ? [options.order] : ORDERS) {
      const rows: Row[] = [];
      for (const nodes of sizes) {
        say(`--order ${order}, ${nodes} nodes, ${ids} ids`);
        rows.push({ nodes, ...(await countWork({ order, nodes, ids, idsPerSecond, signal })) });
      }
      const exponents = exponentsOf(rows.slice(-3));
      figures[order] = { rows, exponents };
      const cells = [...rows, { ...exponents, nodes: "exponent" }].map((row) => ({
        nodes: row.nodes,
        messages: row.messages,
        bytes: row.bytes,
        "signature checks": row.signatureChecks,
        "store operations": row.storeOperations,
        [order === "etcd" ? "revisions" : "blocks"]: row.blocks,
      }));
      lines.push(`--order ${order}`, ...table(cells), "");
    }
    lines.push(
      `Counts are for one node and one id, with ${ids} ids at ${idsPerSecond} a second under a simulated clock.`,
      "They include confirmations, ledger checkpoints and heartbeats, but not gossip's forwarded copies.",
      "The exponent is the k of N^k over the three largest sizes: 1 is linear.",
    );
    return { figures: { scaling: figures }, lines };
  },
};

/** For each count, the k of N^k that fits these rows best. */
function exponentsOf(rows: readonly Row[]) {
  const exponents = COUNTS.map((name) => {
    const points = rows.map((row) => [row.nodes, row[name]] as const);
    return [name, Number(exponentOf(points).toFixed(2))] as const;
  });
  return Object.fromEntries(exponents) as Record<(typeof COUNTS)[number], number>;
}
