import { type Command, InvalidArgumentError } from "commander";
import { describe, expect, it } from "vitest";
import { buildProgram } from "./program.ts";
import { quorate } from "./testing/fixtures.ts";
import { recordingTerminal } from "./testing/test-terminal.ts";
import { VERSION } from "./version.ts";

function leaves(command: Command): readonly Command[] {
  return command.commands.length === 0 ? [command] : command.commands.flatMap(leaves);
}

/** What is typed to call it. */
function wordsOf(command: Command): readonly string[] {
  return command.parent === null ? [] : [...wordsOf(command.parent), command.name()];
}

/** With the texts added after it, which `helpInformation` leaves out. */
function helpOf(command: Command): string {
  const written: string[] = [];
  command.configureOutput({ writeOut: (text) => void written.push(text) });
  command.outputHelp();
  return written.join("");
}

const program = await buildProgram({ terminal: recordingTerminal(), setExitCode: () => {} });

describe("the command line", () => {
  // These hand everything to an app, which has its own help.
  const others = ["node", "submitter"];
  const own = leaves(program).filter((c) => !others.includes(c.name()));

  it.each(own.map((command) => [command.name(), command] as const))(
    "%s has a help with an example, and --json",
    (_name, command) => {
      const help = helpOf(command);
      expect(help).toMatch(/Examples?:\n {2}quorate /);
      expect(help).toContain("--json");
    },
  );

  it("repeats no value that it refuses: it may be a URL with a password", async () => {
    const secret = "http://quorate:s3cret@db:port";
    let tried = 0;
    for (const command of own) {
      for (const { long, parseArg } of command.options) {
        try {
          parseArg?.(secret, undefined);
        } catch (error) {
          if (!(error instanceof InvalidArgumentError)) continue;
          tried++;
          const { code, stderr } = await quorate(...wordsOf(command), long ?? "", secret);
          expect({ code, stderr }).toEqual({ code: 2, stderr: expect.stringContaining("invalid") });
          expect(stderr).not.toContain("s3cret");
        }
      }
    }
    expect(tried).toBeGreaterThan(30);
  });

  it("says its version on stdout", async () => {
    expect(await quorate("--version")).toEqual({ code: 0, stdout: VERSION, stderr: "" });
  });

  it.each([
    [["vot"], "Did you mean vote?"],
    [["vote", "tx", "1", "--jsn"], "Did you mean --json?"],
    [["cluster", "creat"], "Did you mean create?"],
    [["vote", "tx"], "missing required argument 'value'"],
    [["vote", "tx", "1", "2"], "too many arguments"],
    [["status", "--node", "no-url"], "must be a URL"],
    [["status", "--node", "http://a:b@c"], "takes no password"],
    [["demo", "--etcd", "2"], "must be 1 or 3"],
    [["dev", "attack"], "name an attack"],
    [["doctor"], "--config FILE"],
    [["cluster", "create", "--threshold", "2"], "--out"],
    [["cluster", "create", "--threshold", "2", "--out", "x"], "name the trustees' cards"],
    [["demo", "--only", "consensus,peace"], 'no scenario is called "peace"'],
  ])("%j is wrong usage: exit code 2, said on stderr only", async (argv, said) => {
    const { code, stdout, stderr } = await quorate(...argv);
    expect({ code, stdout }).toEqual({ code: 2, stdout: "" });
    expect(stderr).toContain(said);
  });

  it.each([
    ["a/b", "1", ["transaction id must be"]],
    ["tx", "-1", ['but got "-1"']],
    ["tx", "18446744073709551616", ["from 0 to 18446744073709551615"]],
    ["tx", "abc", ['but got "abc"']],
    ["-", "1e3", ["transaction id must be", 'but got "1e3"']],
  ])("a vote of %j %j is refused before any node is asked", async (tx, value, said) => {
    // Nothing listens there; a request would end with another message and code.
    const answer = await quorate("vote", tx, value, "--node", "http://127.0.0.1:9");
    expect(answer.code).toBe(2);
    for (const part of said) expect(answer.stderr).toContain(part);
  });

  it("an unreachable node is one sentence that names it, exit code 1, without a stack", async () => {
    const { code, stdout, stderr } = await quorate("status", "--node", "http://127.0.0.1:2");
    expect({ code, stdout }).toEqual({ code: 1, stdout: "" });
    expect(stderr).toMatch(/^quorate: no node answers at http:\/\/127\.0\.0\.1:2: .+$/);
  });

  it("--debug shows the stack of the same error", async () => {
    const { stderr } = await quorate("status", "--node", "http://127.0.0.1:2", "--debug");
    expect(stderr).toMatch(/ApiError: no node answers[^]*\n {4}at /);
  });

  it("a cluster that can't be made is refused with every reason at once", async () => {
    const words = "cluster create --compose --threshold 6 --out /nonexistent/x --name BAD";
    const { code, stderr } = await quorate(...`${words} --postgres mysql://x`.split(" "));
    expect(code).toBe(2);
    for (const part of ["3 problems", "threshold 6", "BAD", "--postgres"])
      expect(stderr).toContain(part);
  });
});
