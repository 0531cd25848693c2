import { VERSION } from "@quorate/platform/settings/version";
import { type Command, InvalidArgumentError } from "commander";
import { describe, expect, it } from "vitest";
import { buildProgram } from "./program.ts";
import { failure, quorate } from "./testing/fixtures.ts";
import { recordingTerminal } from "./testing/test-terminal.ts";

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

  it("refuses a malformed capacity before it needs a chain", async () => {
    const words = ["guard", "set-allowance", "native", "--refill", "24h", "--capacity"];
    expect(await quorate(...words, "1,500 tokens")).toEqual(failure(2, "without commas"));
  });

  it("lists every command under the heading of a task", () => {
    expect(program.commands.filter((command) => command.helpGroup() === "")).toEqual([]);
    expect(helpOf(program)).toMatch(/Operate a bridge:\n {2}bridge /);
    expect(helpOf(program)).not.toContain("Commands:");
  });

  it("lists voting, outcomes and running a cluster before the bridge", () => {
    const listed = Array.from(helpOf(program).matchAll(/^ {2}([a-z]+) /gm), ([, name]) => name);
    const order = ["vote", "outcomes", "cluster", "node", "status", "bridge", "observe"];
    expect(listed.filter((name) => order.includes(name))).toEqual(order);
  });

  it("says its version on stdout", async () => {
    expect(await quorate("--version")).toEqual({ code: 0, stdout: VERSION, stderr: "" });
  });

  it.each([
    ["vot", "Did you mean vote?"],
    ["vote tx 1 --jsn", "Did you mean --json?"],
    ["cluster creat", "Did you mean create?"],
    ["vote tx", "missing required argument 'value'"],
    ["vote tx 1 2", "too many arguments"],
    // A vote is refused before any node is asked: a request would end with another message and code.
    ["vote счёт-1 1", '"счёт-1" (с is U+0441, which is not ASCII)'],
    ["vote a\u202eb 1", String.raw`"a\u{202e}b"`],
    ["vote a/b 1", "transaction id must be"],
    ["vote tx -1", 'but got "-1"'],
    [`vote tx ${2n ** 256n}`, "from 0 to 2^256 - 1"],
    ["vote tx --file votes.csv", "give no id"],
    ["vote tx 1 --hash report.pdf", "not both"],
    ["vote tx --hash /dev/null", "it is empty"],
    ["vote tx 1 --timeout 2d", "from 1s to 24h"],
    ["trustee rules --deadline-ms 8hrs", "a duration such as"],
    ["vote tx abc", 'but got "abc"'],
    ["vote - 1e3", "transaction id must be", 'but got "1e3"'],
    ["status --node no-url", "must be a URL"],
    ["status --node http://a:b@c", "takes no password"],
    ["demo --etcd 2", "must be 1 or 3"],
    ["demo --only consensus,peace", 'no scenario is called "peace"'],
    ["demo --theft --bridge", "leave out --bridge"],
    ["dev attack", "name an attack"],
    ["doctor", "--config FILE"],
    ["cluster create --threshold 2", "--out"],
    ["cluster create --threshold 2 --out x", "name the trustees' cards"],
    [
      "cluster create --compose -t 6 --out /none/x --name BAD --postgres mysql://x",
      "3 problems",
      "threshold 6",
      "BAD",
      "--postgres",
    ],
    ["backup", "--out", "--cluster-id", "--etcd", "--postgres"],
    ["restore --from x", "say what to restore"],
    ["restore --from x --postgres http://x", "--postgres must be a URL"],
    ["restore --postgres postgres://x/y", "--from"],
    ["restore --from x --etcd-data-dir d --etcd-members e1", "name=peer-url"],
    ["restore --from x --postgres postgres://x/y --cluster-id A_B", "cluster"],
    ["evidence verify", "missing required argument 'file'"],
    ["evidence show tx-1", "TX/PEER/TYPE"],
    ["evidence export a/b/c", "TX/PEER/TYPE"],
    ["evidence list --tx a/b", "transaction id must be"],
    ["evidence list --limit 0", "from 1 to"],
    ["relay", "a source transaction's hash or --follow"],
    ["relay 0x1234", "no transaction's hash"],
    ["relay --follow", "source.rpcUrls", "destination.consumer"],
  ])("%s is wrong usage: exit code 2, all reasons on stderr only", async (line, ...reasons) => {
    const answer = await quorate(...line.split(" "));
    for (const reason of reasons) expect(answer).toEqual(failure(2, reason));
  });

  it("what is no backup is not good, and is not restored", async () => {
    const verified = await quorate("backup", "verify", import.meta.dirname, "--json");
    expect(verified).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("no manifest.json"),
    });
    expect(JSON.parse(verified.stdout)).toMatchObject({ ok: false, manifest: null });
    const restored = await quorate("restore", "-f", import.meta.dirname, "--etcd-data-dir", "x");
    expect(restored).toEqual(failure(1, "the backup is not good, and nothing was changed"));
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
});
