import { MUTANTS as CHAOS_MUTANTS } from "../../../scenarios/lib/submitter/mutants.ts";
import type { Mutant } from "./mutants.ts";
import { spoiler } from "./spoiling.ts";
import type { AllSubmitterPorts } from "../submitter-seat.ts";

const spoiling = spoiler<AllSubmitterPorts>();

/** It needs two endpoints with pools of their own, of which the older transaction is mined from one: here there is one pool. */
const NOT_HERE = "delete-old-attempt";

/** Those of the chaos runs, which need no process and no server here. */
const FROM_CHAOS: readonly Mutant[] = CHAOS_MUTANTS.filter(({ name }) => name !== NOT_HERE).map(
  ({ name, wrong, wrap }) => ({
    name,
    wrong,
    submitter: (ports) => ({ ...ports, ...wrap(ports) }),
  }),
);

export const SUBMITTER_MUTANTS: readonly Mutant[] = [
  ...FROM_CHAOS,
  {
    name: "requeue-while-alive",
    wrong:
      "gives a result another nonce when a reorg has undone its block, while the old one can still be mined",
    submitter: spoiling("submissions", (submissions) => ({
      markReorged: async (lease, nonce, _reason, options) => {
        const { chainId, address } = lease;
        const slots = await submissions.liveSlots({ chainId, address }, options);
        const items = slots.find((slot) => slot.nonce === nonce)?.items ?? [];
        return await submissions.markFinalized(
          lease,
          nonce,
          {
            state: "FINALIZED_FOREIGN",
            blockNumber: null,
            items: items.map(({ txId }) => ({ txId, outcome: "again", txHash: null })),
            requeuesMax: 100,
          },
          options,
        );
      },
    })),
  },
  {
    name: "final-at-once",
    wrong: "takes the newest block for final",
    submitter: spoiling("chain", (chain) => ({
      finalizedHead: (_mode, options) => chain.head(options),
    })),
  },
  {
    name: "queued-before-claim",
    wrong: "queues a result while its claim is on its way to etcd",
    submitter: spoiling("store", (store) => ({
      commit: async (commits, ...rest) => {
        store.commit(commits, ...rest).catch(() => {});
        return commits.map(({ version }) => ({
          kind: "committed" as const,
          revision: version + 1n,
        }));
      },
    })),
  },
  {
    name: "projector-takes-unknown-for-success",
    wrong: "goes on after a failed batch as if it were recorded, from wherever the position is",
    submitter: spoiling("audit", (audit) => ({
      append: async (_expected, batch, options) => {
        try {
          const position = await audit.position(options);
          return await audit.append(position, batch, options);
        } catch {
          return "appended";
        }
      },
    })),
  },
  {
    name: "projector-not-idempotent",
    wrong: "records a batch again whose reply was lost",
    submitter: spoiling("audit", (audit) => ({
      append: async (_expected, batch, options) => {
        const position = await audit.position(options);
        return await audit.append(position, batch, options);
      },
    })),
  },
];
