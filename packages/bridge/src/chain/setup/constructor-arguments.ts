// Fills a constructor's parameters by their names.

import { err, isRecord, ok, type Result } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import { type AbiParameter, concatHex, encodeAbiParameters } from "viem";
import type { Artifact } from "./artifact.ts";

type Values = Readonly<Record<string, unknown>>;

export interface ArgumentProblem {
  readonly name: string;
  readonly message: string;
}

/**
 * Strips a parameter's leading and trailing underscores. By Solidity convention, `token_` or
 * `_token` is the parameter that sets `token`.
 */
export const bareName = (name: string): string => name.replaceAll(/^_+|_+$/g, "");

/**
 * Builds the data of the transaction that deploys an artifact. A struct that is not given as a
 * whole is filled member by member.
 * @param known values that are used only if the constructor has a parameter of that name
 * @param given the user's arguments, from JSON. An unused one is an error
 */
export function creationDataOf(
  { name: contract, abi, bytecode }: Artifact,
  { known, given }: { readonly known: Values; readonly given: Values },
): Result<Hex, readonly ArgumentProblem[]> {
  const problems: ArgumentProblem[] = [];
  const unused = new Set(Object.keys(given));
  const names: string[] = [];
  const fill = (parameter: AbiParameter, place: number): unknown => {
    const name = nameOf(parameter, place);
    if (Object.hasOwn(known, name)) {
      if (!canEncode(parameter, known[name]))
        problems.push({
          name,
          message: `the file's value does not fit the type ${parameter.type} in ${contract}'s constructor`,
        });
      return known[name];
    }
    const key = Object.keys(given).find((one) => bareName(one) === name);
    if (key === undefined && parameter.type === "tuple") return membersOf(parameter).map(fill);
    names.push(name);
    if (key === undefined) {
      problems.push({
        name,
        message: `is missing: ${contract}'s constructor takes this ${parameter.type}`,
      });
      return undefined;
    }
    unused.delete(key);
    const value = fromJson(parameter, given[key]);
    if (!canEncode(parameter, value))
      problems.push({
        name: key,
        message: `must fit the type ${parameter.type}${adviceOn(parameter.type)}`,
      });
    return value;
  };
  const parameters = abi.find((item) => item.type === "constructor")?.inputs ?? [];
  const values = parameters.map(fill);
  const wanted = names.join(", ") || "none";
  for (const name of unused)
    problems.push({
      name,
      message: `is not a constructor argument that the file leaves open. ${contract} needs: ${wanted}`,
    });
  if (problems.length > 0) return err(problems);
  return ok(concatHex([bytecode, encodeAbiParameters(parameters, values)]));
}

const nameOf = ({ name = "" }: AbiParameter, place: number): string =>
  bareName(name) || String(place);

const membersOf = (parameter: AbiParameter): readonly AbiParameter[] =>
  "components" in parameter ? parameter.components : [];

function canEncode(parameter: AbiParameter, value: unknown): boolean {
  try {
    encodeAbiParameters([parameter], [value]);
    return isWhole(value);
  } catch {
    return false;
  }
}

const isWhole = (value: unknown): boolean =>
  Array.isArray(value) ? value.every(isWhole) : value !== undefined;

/**
 * Converts a JSON value for the ABI encoder, or returns undefined if it has the wrong type. Without
 * this check, the encoder would misread a string such as "false", or use a rounded large number.
 */
function fromJson(parameter: AbiParameter, json: unknown): unknown {
  const { type } = parameter;
  if (type.endsWith("]")) {
    const element = { ...parameter, type: type.slice(0, type.lastIndexOf("[")) };
    return Array.isArray(json) ? json.map((one) => fromJson(element, one)) : undefined;
  }
  if (type === "tuple") {
    const members = membersOf(parameter);
    if (!isRecord(json) || Object.keys(json).length !== members.length) return undefined;
    return members.map((one, place) =>
      fromJson(one, json[one.name ?? ""] ?? json[nameOf(one, place)]),
    );
  }
  if (type === "bool") return typeof json === "boolean" ? json : undefined;
  if (/^u?int/.test(type)) return integerOf(json) ?? undefined;
  if (typeof json !== "string") return undefined;
  if (type === "string") return json;
  return /^0x([0-9a-f]{2})*$/i.test(json) ? json.toLowerCase() : undefined;
}

/** Parses an integer from a JSON number or, for large values, a string. Null for anything else. */
export function integerOf(json: unknown): bigint | null {
  if (typeof json === "number") return Number.isSafeInteger(json) ? BigInt(json) : null;
  return typeof json === "string" && /^-?\d{1,78}$/.test(json) ? BigInt(json) : null;
}

function adviceOn(type: string): string {
  if (type.includes("int")) return ": write a number of more than 15 digits in quotes";
  return type.startsWith("tuple") ? ": write a struct as an object with each member's name" : "";
}
