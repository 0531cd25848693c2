import { expect, it } from "vitest";
import { recordingTerminal } from "../../testing/test-terminal.ts";
import { largeJson } from "./large-json.ts";

it("prints generators as arrays, at any depth and across pieces", async () => {
  const items = Array.from({ length: 5_000 }, (_, i) => ({ name: `a\n"${i}`, list: [i] }));
  const document = (list: (all: object[]) => unknown, value: unknown) => ({
    value,
    omitted: undefined,
    nodes: [{ none: list([]), all: list(items) }, { one: list([{}]) }],
  });
  const terminal = recordingTerminal();
  await largeJson(terminal).answer(document((all) => all.values(), 7n));
  expect(JSON.parse(terminal.stdout())).toEqual(document((all) => all, "7"));
});
