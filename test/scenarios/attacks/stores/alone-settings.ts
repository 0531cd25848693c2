import { readFile, writeFile } from "node:fs/promises";
import { alone } from "../../lib/attack/alone.ts";

/** Longer than the deadline that the attacker writes. */
const LATE_MS = 3_000;

export const scenario = alone({
  name: "alone-settings",
  summary:
    "a trustee gives its own node other rules, which then does not start, and writes deadlines that have passed into what is open: votes that come later still count, and nobody is banned",
  without: [
    {
      rule: "each node counts the deadline by its own clock and the charter, whatever the record says",
      module: "engine/src/voting/deadline-monitor.ts",
      text: "else if (!this.#open.has(txId)) this.#startClock(txId);",
      instead: `else {
        this.#startClock(txId);
        const [open, { clock }] = [this.#open.get(txId), this.#deps];
        if (open) open.dueMs = clock.monotonicMs() + view.record(txId).deadlineAtMs - clock.nowMs();
      }`,
    },
  ],
  act: async (stage, intruder) => {
    const { target, honest } = stage;
    const own = stage.node("trustee-5");
    const config: object = JSON.parse(await readFile(own.configFile, "utf8"));
    await writeFile(own.configFile, JSON.stringify({ ...config, protocol: { deadlineMs: 100 } }));
    const started = await own.start().then(
      () => true,
      () => false,
    );
    stage.expect(!started, `${own.name} runs by rules of its own`);
    stage.expect(
      (await own.logTail()).includes("protocol"),
      `${own.name} does not say what is wrong`,
    );
    await stage.vote(target, honest.slice(0, 2));
    const key = `transactions/${target}`;
    const record: object = JSON.parse((await intruder.keys.get(key).string()) ?? "{}");
    await intruder.keys.put(key).value(JSON.stringify({ ...record, deadlineAtMs: Date.now() }));
    await stage.rest(LATE_MS);
    await stage.vote(target, honest.slice(2));
    await stage.reached(target);
  },
});
