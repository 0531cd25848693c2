import { command, type Definition, flag, type ValuesOf } from "../../../shell/command.ts";
import { fields } from "../../../shell/table.ts";
import type { Output } from "../../../shell/terminal.ts";
import type { OwnerCall } from "./owner-calls.ts";
import { GUARD, type GuardAccess, openGuard } from "../route-access.ts";
import { writeSafeFiles } from "./safe-files.ts";

export const SAFE = flag(
  "--safe <file>",
  "also write the call for a Safe's Transaction Builder, and its announcement into a second file",
);

const COMMON = { ...GUARD, safe: SAFE };

/** Defines a command that prints calls for the guard's owner. */
export function printing<Inputs extends object>(
  about: string,
  example: string,
  inputs: Inputs,
  callsOf: (
    values: ValuesOf<Inputs>,
    access: GuardAccess,
    out: Output,
  ) => Promise<readonly OwnerCall[]>,
  notes?: string,
): Definition {
  return command({
    about: `print the owner's call that ${about}`,
    inputs: { ...inputs, ...COMMON },
    examples: [
      `${example} --config relay.json`,
      `${example} --config bridge.json --rpc https://…`,
      `${example} --rpc https://… --guard 0x… --safe call.json`,
    ],
    ...(notes !== undefined && { notes }),
    run: async (values, out) => {
      const given = values as ValuesOf<typeof COMMON>;
      const access = await openGuard(given);
      const calls = await callsOf(values as ValuesOf<Inputs>, access, out);
      printCalls(access, calls, out, given.safe);
    },
  });
}

/** @param safe the value of `--safe` @param more further fields of the JSON document */
export function printCalls(
  { destination: { chainId }, now }: GuardAccess,
  calls: readonly OwnerCall[],
  out: Output,
  safe: string | undefined,
  more: object = {},
): void {
  const files = safe === undefined ? [] : writeSafeFiles(safe, calls, { chainId, now });
  const texts = calls.map(({ call, change, when, from, to, value, data }) =>
    fields(Object.entries({ call, change, when, from, to, value, data })),
  );
  out.answer({ chainId, calls, safeFiles: files, ...more }, texts.join("\n\n"));
  out.note(
    `\nNothing was sent. Give each call to the multisig that it names, on chain ${chainId}.`,
  );
  for (const { file, from, when } of files) out.note(`Import ${file} into ${from}: ${when}`);
}
