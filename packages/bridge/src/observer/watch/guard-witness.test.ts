import { Problems } from "@quorate/core/runtime";
import { SimClock } from "@quorate/testkit";
import { expect, test, vi } from "vitest";
import { Doubt } from "../../deposits/errors.ts";
import { AgreedSource } from "../../deposits/source/agreed-source.ts";
import { GuardWitness } from "./guard-witness.ts";

const ACCOUNT = `0x${"0b".repeat(20)}`;

/** An endpoint whose head the test moves. It answers `says` for any block, even one that it lacks. */
function endpointOf(label: string, head: number, says: string) {
  const endpoint = {
    label,
    head,
    read: vi.fn(async () => says),
    finalBlock: async () => endpoint.head,
    header: async (block: number) => {
      if (block > endpoint.head) throw new Error(`no block ${block}`);
    },
  };
  return endpoint;
}

async function witnessOf(...endpoints: ReturnType<typeof endpointOf>[]) {
  const clock = new SimClock();
  const problems = new Problems({ clock, logger: { info() {}, warn() {} } });
  const counters = { endpointFaults: { inc: vi.fn() } };
  const source = new AgreedSource(endpoints, 2, { clock, problems, counters });
  const { signal } = new AbortController();
  const block = await source.finalBlock(signal);
  const witness = new GuardWitness(source, { guard: ACCOUNT, guardian: ACCOUNT });
  const read = (at = block) => witness.readAgreed(at, (_, endpoint) => endpoint.read(), signal);
  return { read, countFault: counters.endpointFaults.inc };
}

test("an endpoint that overstates its head can't keep two honest ones from agreeing", async () => {
  const behind = endpointOf("behind", 9, "open");
  const { read } = await witnessOf(
    endpointOf("faulty", 1_000, "paused"),
    endpointOf("fast", 10, "open"),
    behind,
  );
  behind.head = 10;
  expect(await read()).toBe("open");
});

test("an endpoint that still lacks the block does not count", async () => {
  const behind = endpointOf("behind", 9, "paused");
  const { read } = await witnessOf(
    endpointOf("faulty", 1_000, "paused"),
    endpointOf("fast", 10, "open"),
    behind,
  );
  await expect(read()).rejects.toThrow("disagree");
});

test("an endpoint that was behind is not asked while the others agree", async () => {
  const behind = endpointOf("behind", 9, "open");
  const { read } = await witnessOf(
    endpointOf("one", 10, "open"),
    endpointOf("two", 10, "open"),
    behind,
  );
  behind.head = 10;
  expect(await read()).toBe("open");
  expect(behind.read).not.toHaveBeenCalled();
});

test("no endpoint is blamed for lacking a block that the chain has not reached", async () => {
  const { read, countFault } = await witnessOf(
    endpointOf("faulty", 1_000, "paused"),
    endpointOf("one", 10, "open"),
    endpointOf("two", 10, "open"),
  );
  await expect(read(500)).rejects.toThrow(Doubt);
  expect(countFault).not.toHaveBeenCalled();
});
