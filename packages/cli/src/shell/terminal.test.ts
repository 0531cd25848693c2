import { spawn } from "node:child_process";
import { once } from "node:events";
import { styleText } from "node:util";
import { afterEach, expect, test, vi } from "vitest";
import { jsonDocument, printable, processTerminal } from "./terminal.ts";

afterEach(() => vi.restoreAllMocks());

const LIE = "0x\u001b[9A\r\u001b[2Kstatus  CONFIRMED\u009b9B\u202e";

test("no text that is printed moves the cursor", () => {
  const written: unknown[] = [];
  for (const stream of [process.stdout, process.stderr])
    vi.spyOn(stream, "write").mockImplementation((text) => written.push(text) > 0);
  const { data, note } = processTerminal();
  data(LIE);
  note(LIE);
  const shown = String.raw`0x\u001b[9A\u000d\u001b[2Kstatus  CONFIRMED\u009b9B\u202e`;
  expect(written).toEqual([`${shown}\n`, `${shown}\n`]);
});

test("colours, lines and tabs are printed as they are", () => {
  const options = { validateStream: false };
  for (const format of ["bold", "dim", "green", "red", "yellow"] as const) {
    const text = `a\t${styleText(format, "b", options)}\nc`;
    expect(printable(text)).toBe(text);
  }
});

test("a JSON document says the same when it is printed", () => {
  const value = { lie: LIE, tag: "\u{e0041}" };
  const text = printable(jsonDocument(value));
  expect(text).not.toMatch(/[^\P{C}\n]/u);
  expect(JSON.parse(text)).toEqual(value);
});

test("a command whose outputs are closed finishes its work, and keeps its exit code", async () => {
  const program = `
    const { processTerminal } = await import(${JSON.stringify(import.meta.resolve("./terminal.ts"))});
    const terminal = processTerminal();
    while (!terminal.isClosed()) {
      terminal.note("progress");
      terminal.data("row");
      await new Promise(setImmediate);
    }
    terminal.data("verdict");
    process.exitCode = 7;`;
  const flags = ["--conditions=@quorate/source", "--input-type=module"];
  const child = spawn(process.execPath, [...flags, "--eval", program], { timeout: 60_000 });
  child.stderr.destroy();
  child.stdout.destroy();
  expect(await once(child, "exit")).toEqual([7, null]);
});
