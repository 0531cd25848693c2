import type { TxCommit } from "@quorate/core/ports";
import { describe, expect, it } from "vitest";
import { FaultLoss, faultPointFrom } from "./fault-point.ts";
import { FAULT_POINTS, type SendingPorts, withFaultPoints } from "./faulty-ports.ts";

describe("CHAOS_FAULT_POINT", () => {
  it("arms nothing when it names no point", () => {
    for (const env of [{}, { CHAOS_FAULT_POINT: "" }]) expect(faultPointFrom(env)).toBeNull();
  });

  // Each passage is shown, and after it what the process says and suffers.
  it.each([
    ["a", "b a a", "b a [a=kill@1] SIGKILL a"],
    ["a=stop@3", "a a a a", "a a a [a=stop@3] SIGSTOP a"],
    ["a=lose", "a a", "a [a=lose@1] FaultLoss a"],
    ["a=lose@2, a@3,b=stop@2", "a a b a", "a a [a=lose@2] FaultLoss b a [a=kill@3] SIGKILL"],
  ])("%s fires once, at its passage, and says so first", (text, passages, expected) => {
    const seen: string[] = [];
    const say = (line: string) => seen.push(line.replace(/^fault point (.*)/, "[$1]"));
    const fault = faultPointFrom({ CHAOS_FAULT_POINT: text }, { signal: say, say })!;
    for (const point of passages.split(" "))
      try {
        seen.push(point);
        fault(point);
      } catch (error) {
        seen.push((error as Error).name);
      }
    expect(seen.join(" ")).toBe(expected);
  });

  it.each(["pg.assign=burn", "a@0", "a=kill@", "a,,b", "=kill", "A b"])("refuses %s", (text) => {
    const read = () => faultPointFrom({ CHAOS_FAULT_POINT: text });
    expect(read).toThrow(/CHAOS_FAULT_POINT: ".*" is no fault/);
  });
});

/** Ports that note each call and each point, and lose what passes one of the points. */
function world(losing = "") {
  const seen: string[] = [];
  const methodOf = (name: string) =>
    async function (this: unknown, first: unknown) {
      // The real adapters have private fields.
      if (this !== port) throw new Error("called unbound");
      if (name === "watchHeads") await (first as (head: object) => unknown)({});
      else seen.push(name);
    };
  const port: object = new Proxy(
    {},
    { get: (_, n: string) => (n === "address" ? "0xa" : methodOf(n)) },
  );
  const ports = { store: port, submissions: port, chain: port, signer: port } as SendingPorts;
  const faulty = withFaultPoints(ports, (point) => {
    seen.push(point);
    if (point === losing) throw new FaultLoss(point);
  });
  const call = (name: keyof SendingPorts, method: string, status?: string): Promise<unknown> =>
    Reflect.get(faulty[name], method)([{ writes: { status } } as TxCommit]);
  return { faulty, seen, call };
}

describe("the fault points of a submitter", () => {
  it("lie before and after at least 27 named operations, and at nothing that is no call", () => {
    expect(new Set(FAULT_POINTS).size).toBe(FAULT_POINTS.length);
    expect(FAULT_POINTS.length).toBeGreaterThanOrEqual(2 * 27);
    const { faulty, seen } = world();
    expect([faulty.signer.address, seen]).toEqual(["0xa", []]);
  });

  const unavailable = { code: "UNAVAILABLE", retryable: true };
  const unreachable = { code: "RPC_UNREACHABLE", retryable: true };
  describe.each<[string, keyof SendingPorts, method: string, loss: object, status?: string]>([
    ["pg.enqueue", "submissions", "enqueue", unavailable],
    ["pg.assign", "submissions", "assign", unavailable],
    ["pg.become-leader", "submissions", "becomeLeader", unavailable],
    ["etcd.read", "store", "read", unavailable],
    ["etcd.claim", "store", "commit", unavailable, "SUBMITTED"],
    ["etcd.confirm", "store", "commit", unavailable, "CONFIRMED"],
    ["chain.head", "chain", "head", unreachable],
    ["chain.receipt", "chain", "receipt", unreachable],
    ["chain.records", "chain", "recordsOf", unreachable],
    // A send never rejects.
    ["chain.send", "chain", "send", { kind: "unreachable" }],
    ["signer.sign", "signer", "sign", { code: "TIMEOUT" }],
  ])("%s", (name, port, method, loss, status) => {
    const all = [`${name}.before`, method, `${name}.after`];

    it("are passed in order around the call", async () => {
      const { seen, call } = world();
      await call(port, method, status);
      expect(seen).toEqual(all);
      expect(FAULT_POINTS).toEqual(expect.arrayContaining([all[0], all[2]]));
    });

    it.each([0, 2])(
      "lose a request or an answer in words that the caller knows: %i",
      async (at) => {
        const { seen, call } = world(all[at]);
        const told = expect(call(port, method, status));
        await (method === "send" ? told.resolves : told.rejects).toMatchObject(loss);
        expect(seen).toEqual(all.slice(0, at + 1));
      },
    );
  });

  it("let a lost head pass unheard, and nothing else", async () => {
    const watch = (point: string, onHead: () => void) =>
      world(point).faulty.chain.watchHeads(onHead, { signal: AbortSignal.timeout(1_000) });
    const heard: string[] = [];
    for (const point of ["chain.head.before", "chain.head.after"])
      await watch(point, () => void heard.push(point));
    expect(heard).toEqual(["chain.head.after"]);
    await expect(watch("", () => expect.fail("deposed"))).rejects.toThrow("deposed");
  });
});
