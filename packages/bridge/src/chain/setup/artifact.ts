// Reads the output files of Solidity compilers.

import { basename } from "node:path";
import { err, isRecord, ok, type Result } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import { parseSavedJson, readText } from "@quorate/platform/files";
import type { Abi, AbiFunction } from "viem";

/** A compiled consumer. */
export interface Artifact {
  readonly name: string;
  readonly abi: Abi;
  /** The creation code, without the constructor's arguments. */
  readonly bytecode: Hex;
  readonly isGuard: boolean;
  readonly isApprovalGuard: boolean;
  /**
   * The names of its functions that accept a deposit: they take an event log and a voting attempt
   * number.
   */
  readonly presenters: readonly string[];
}

interface Compiled {
  /** The contract's name, such as `Payout` or `src/Payout.sol:Payout`. */
  readonly name: string;
  readonly abi: Abi;
  readonly code: string;
}

/**
 * Maximum size of an artifact file. The output for a whole project includes the syntax trees of all
 * its sources.
 */
const BYTES_MAX = 256 * 1_024 * 1_024;
const CONSUMER_VIEWS = ["recorder", "clusterId", "sourceChainId", "source"];
const KINDS =
  "Give Foundry's out/X.sol/X.json, Hardhat's artifacts/contracts/X.sol/X.json, solc's JSON with abi and bytecode, or a .bin beside its .abi";

/**
 * Reads a consumer from an artifact of Foundry, Hardhat or solc.
 * @param name is needed only if the file has several consumers
 */
export function loadArtifact(path: string, name?: string): Result<Artifact, string> {
  const read = readCompiled(path);
  if (!read.ok) return read;
  if (read.value.length === 0) return err(`${path} has no compiled contract. ${KINDS}`);
  const consumers = read.value.filter(({ abi }) => CONSUMER_VIEWS.every((view) => has(abi, view)));
  if (consumers.length === 0 && read.value.some(isDvnSource))
    return err(`${path} has the source half of a DVN: to deploy it, add --send-library`);
  const deployable = consumers.filter(({ code }) => code !== "");
  if (deployable.length === 0)
    return err(
      consumers.length === 0
        ? `${path} has no contract that inherits QuorateGuard or QuorateLogConsumer`
        : `${path} has no bytecode of a consumer: the contract is abstract, or was compiled without it`,
    );
  const [chosen, another] = deployable.filter(
    (one) => name === undefined || one.name === name || one.name.endsWith(`:${name}`),
  );
  if (chosen === undefined || another !== undefined) {
    const names = deployable.map((one) => one.name).join(", ");
    return err(`--contract must name one of the consumers in ${path}: ${names}`);
  }
  return checked(chosen, path);
}

/** Reads `QuorateDvnSource`, which is not a consumer, from the same kinds of files. */
export function loadDvnSourceArtifact(path: string): Result<Artifact, string> {
  const read = readCompiled(path);
  if (!read.ok) return read;
  const [chosen, another] = read.value.filter(isDvnSource);
  if (chosen !== undefined && another === undefined) return checked(chosen, path);
  return err(`with --send-library, ${path} must have exactly one compiled QuorateDvnSource`);
}

const isDvnSource = ({ abi, code }: Compiled): boolean =>
  code !== "" && has(abi, "assignJob") && has(abi, "sendLibrary");

const readCompiled = (path: string): Result<readonly Compiled[], string> =>
  /\.(bin|abi)$/.test(path) ? readPair(path.slice(0, -4)) : readOutput(path);

function checked({ name, abi, code }: Compiled, path: string): Result<Artifact, string> {
  if (code.includes("__"))
    return err(`${name} in ${path} needs external libraries: deploy them, and compile it linked`);
  if (!/^[0-9a-f]+$/i.test(code) || code.length % 2 !== 0)
    return err(`the bytecode of ${name} in ${path} is not whole hexadecimal bytes`);
  const presenters = functionsOf(abi)
    .filter(({ inputs }) => inputs.map(({ type }) => type).join() === "tuple,uint256")
    .map((one) => one.name);
  const isGuard = has(abi, "firstSourceBlock") && has(abi, "sourceEvent");
  const isApprovalGuard = isGuard && has(abi, "approvalsRequired");
  return ok({ name, abi, bytecode: `0x${code}`, isGuard, isApprovalGuard, presenters });
}

const functionsOf = (abi: Abi): readonly AbiFunction[] =>
  abi.filter((item) => item.type === "function");

const has = (abi: Abi, name: string): boolean => functionsOf(abi).some((one) => one.name === name);

/** Reads the .abi and .bin files that `solc --abi --bin` writes. */
function readPair(stem: string): Result<readonly Compiled[], string> {
  const abi = readDocument(`${stem}.abi`);
  if (!abi.ok) return abi;
  const code = readText(`${stem}.bin`, { bytesMax: BYTES_MAX });
  if (!code.ok) return err(`${stem}.bin ${code.error.why}`);
  const name = basename(stem).replace(/^.*_sol_/, "");
  return ok(compiledOf(name, { abi: abi.value, bin: code.value }));
}

function readOutput(path: string): Result<readonly Compiled[], string> {
  const read = readDocument(path);
  if (!read.ok) return read;
  const json = fieldsOf(read.value);
  const name = json["contractName"];
  if ("abi" in json)
    return ok(compiledOf(typeof name === "string" ? name : basename(path, ".json"), json));
  // A build-info file nests solc's output under `output`.
  const contracts = fieldsOf(fieldsOf(json["output"] ?? json)["contracts"]);
  return ok(
    Object.entries(contracts).flatMap(([key, entry]) => {
      // With --combined-json the key is `file:Name`, and with --standard-json it is the file.
      if ("abi" in fieldsOf(entry)) return compiledOf(key, entry);
      return Object.entries(fieldsOf(entry)).flatMap(([contract, one]) =>
        compiledOf(`${key}:${contract}`, one),
      );
    }),
  );
}

/** Empty if the entry has no ABI. */
function compiledOf(name: string, entry: unknown): readonly Compiled[] {
  const { abi, bytecode, bin, evm } = fieldsOf(entry);
  if (!Array.isArray(abi) || !abi.every(isAbiItem)) return [];
  const given = bytecode ?? bin ?? fieldsOf(evm)["bytecode"];
  const code = isRecord(given) ? given["object"] : given;
  return [{ name, abi, code: typeof code === "string" ? code.trim().replace(/^0x/, "") : "" }];
}

function isAbiItem(item: unknown): item is Abi[number] {
  if (!isRecord(item)) return false;
  return (
    (item["type"] !== "function" && item["type"] !== "constructor") || Array.isArray(item["inputs"])
  );
}

const fieldsOf = (json: unknown): Readonly<Record<string, unknown>> => (isRecord(json) ? json : {});

/**
 * Reads a JSON file. `parseSavedJson` refuses large documents, so it is used only to explain a
 * syntax error.
 */
function readDocument(path: string): Result<unknown, string> {
  const text = readText(path, { bytesMax: BYTES_MAX });
  if (!text.ok) return err(`${path} ${text.error.why}`);
  try {
    return ok(JSON.parse(text.value));
  } catch {
    const saved = parseSavedJson(text.value);
    return err(`${path} ${saved.ok ? "is not JSON" : saved.error}. ${KINDS}`);
  }
}
