// Defines `--rpc-headers-file` for every command that has `--rpc` or `--source-rpc`. This module is
// separate from use-headers.ts, so that other commands load no chain code.

import type { Command } from "commander";
import { outputOf, type Terminal } from "../terminal.ts";

export const HEADERS_VARIABLE = "QUORATE_RPC_HEADERS_FILE";

interface HeadersFlag {
  readonly path: string | undefined;
  readonly warn: (text: string) => void;
}

let current: HeadersFlag = { path: undefined, warn: () => {} };

/** The state of `--rpc-headers-file` for the running command. */
export const headersFlag = (): HeadersFlag => current;

const takesEndpoints = ({ options }: Command): boolean =>
  options.some(({ long }) => long === "--rpc" || long === "--source-rpc");

export function addHeadersFlags(parent: Command): void {
  for (const command of parent.commands) {
    if (takesEndpoints(command))
      command.option(
        "--rpc-headers-file <file>",
        `API keys of endpoints, in lines such as "https://rpc.example x-api-key: KEY" [${HEADERS_VARIABLE}]`,
      );
    addHeadersFlags(command);
  }
}

/**
 * Stores the value of `--rpc-headers-file` before a command runs.
 * @returns whether the command takes RPC endpoints, and the flag or the environment names a file
 */
export function readHeadersFlag(command: Command, terminal: Terminal): boolean {
  const { rpcHeadersFile: path } = command.optsWithGlobals<{ rpcHeadersFile?: string }>();
  current = { path: path || undefined, warn: outputOf(terminal, false).warn };
  return takesEndpoints(command) && (current.path ?? process.env[HEADERS_VARIABLE]) !== undefined;
}
