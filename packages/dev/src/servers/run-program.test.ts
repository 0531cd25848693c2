import { expect, test } from "vitest";
import { runProgram } from "./run-program.ts";

test("a program that needs a newer glibc is told by the highest version", async () => {
  const loader = (minor: number) => `echo "libc.so.6: version 'GLIBC_2.$((${minor}))' not found"`;
  const script = `(${loader(35)}; ${loader(34)}) >&2; exit 1`;
  await expect(runProgram("sh", ["-c", script])).rejects.toThrow("sh needs glibc 2.35 or later");
});
