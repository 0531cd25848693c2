import { LIMITS } from "@quorate/core";
import { kindOf } from "@quorate/testkit";
import { OVERLOAD_MISTAKES } from "../../../kit/overload.ts";
import { LAWS } from "./laws.ts";

/** Mistakes to plant in each process, with the law that must notice. The product has no switch for them. */
export const MISTAKES = {
  "sends-before-sync": {
    law: LAWS.synced,
    plant: ({ log: { store } }) => {
      const persist = store.blocks.persist.bind(store.blocks);
      store.blocks.persist = async (journal) => void persist(journal);
    },
  },
  "votes-before-sync": {
    law: LAWS.synced,
    plant: ({ journal }) => {
      const { append } = journal;
      journal.append = async (entries) => void append(entries);
    },
  },
  "clocks-not-stored": {
    law: LAWS.state,
    plant: ({ log: { store } }) => {
      for (const name of ["putTx", "putRow"]) {
        const put = store.state[name].bind(store.state);
        store.state[name] = (tx, ...rest) =>
          put({ ...tx, clocks: { ...tx.clocks, day: null } }, ...rest);
      }
    },
  },
  "one-proposer-ends-a-clock": {
    law: LAWS.dissent,
    plant: ({ log }) => Object.defineProperty(log.store.tally, "witnesses", { value: 1 }),
  },
  "reports-need-no-quorum": {
    law: LAWS.dissent,
    rulesVersion: 3,
    plant: ({ log: { store } }) => (store.tally.agreedMark = store.tally.witnessedMark),
  },
  "reports-overtake-votes": {
    law: LAWS.dissent,
    rulesVersion: 3,
    plant: ({ onWire, process }) =>
      onWire.push((mempool) => {
        mempool.timerReports.signableMarks = () =>
          mempool.timers.endedAt(process.clock.monotonicMs());
      }),
  },
  "peers-not-polled": {
    law: LAWS.dissent,
    plant: ({ link, onWire }) => {
      const { send } = link;
      link.send = (peer, data) => (kindOf(data) === "poll" ? undefined : send(peer, data));
      onWire.push((mempool) => {
        const dueAfter = mempool.dueAfter.bind(mempool);
        const cleared = { settle: 0, deadline: 0 };
        mempool.dueAfter = (nowMs) => {
          const ended = mempool.timers.endedAt(nowMs);
          for (const clock of ["settle", "deadline"])
            if (ended[clock] > cleared[clock]) {
              cleared[clock] = ended[clock];
              mempool.timerReports.clear(clock, ended[clock]);
            }
          return dueAfter(nowMs);
        };
      });
    },
  },
  "confirmations-not-reported": {
    law: LAWS.ends,
    plant: ({ onWire }) => onWire.push((mempool) => (mempool.attest = () => {})),
  },
  ...Object.fromEntries(
    Object.entries(OVERLOAD_MISTAKES).map(([name, { law, overload, limits }]) => [
      name,
      { law, overload, plant: () => Object.assign(LIMITS, limits) },
    ]),
  ),
};
