// Builds an observer's or a relay's configuration from the bridge file, the operator's own
// endpoints, and the existing configuration's other settings.

import { existsSync } from "node:fs";
import { isIPv6 } from "node:net";
import { isRecord } from "@quorate/core";
import type { NodeSettings } from "@quorate/platform/settings";
import { readConfig } from "../../cluster/create/cluster-directory.ts";
import { usageError } from "../../shell/failure.ts";
import type { KeySettings } from "../../shell/keys/sending-key.ts";
import { type BridgeFile, refusal, type Tree } from "../bridge-file.ts";
import { quorumFor } from "./providers.ts";

interface Own {
  readonly sourceRpc: readonly string[];
  readonly rpc: readonly string[];
  /** Whether the user trusts a sole provider in `sourceRpc`, and in `rpc`. */
  readonly isSourceOwn: boolean | undefined;
  readonly isOwn?: boolean | undefined;
  readonly apiPort: number | undefined;
  readonly warn: (text: string) => void;
}

interface OwnObserver extends Own {
  /** Null for a watch without a node. */
  readonly node: NodeSettings | null;
  /** Null for no watch. */
  readonly key: KeySettings | null;
}

const groupOf = (json: unknown): Tree => (isRecord(json) ? json : {});

export const readExistingConfig = (path: string): Tree =>
  existsSync(path) ? readConfig(path) : {};

const routesOf = (config: Tree): readonly Tree[] => [config["routes"] ?? []].flat().map(groupOf);

/** The settings of the watch on the bridge's route. Empty if it has none. */
export const watchIn = (config: Tree, { bridge }: BridgeFile): Tree =>
  groupOf(routesOf(config).find((route) => route["name"] === bridge.name)?.["watch"]);

/**
 * Builds an observer's configuration, adding or updating the route with the bridge's name.
 * @throws CliError
 */
export function observerConfig(file: BridgeFile, own: OwnObserver, before: Tree): Tree {
  const { name, destination } = file.bridge;
  const shared = ["source", "destination", "watch"].filter((key) => key in before);
  if (shared.length > 0)
    throw usageError(
      `observer.json has ${shared.join(", ")} outside the list routes, which a new route would inherit. Move them into their routes: see docs/bridge/observer.md#several-routes`,
    );
  const routes = routesOf(before);
  const old = routes.find((route) => route["name"] === name);
  refuseOtherConsumer(
    file,
    old ?? {},
    `observer.json has a route of this name for another consumer: give the new bridge another name. If it replaces that consumer, first end the old route: see docs/bridge/tasks.md#replace-a-guard`,
  );
  for (const other of routes.filter((route) => route !== old)) {
    if (isSameConsumer(file, other))
      throw refusal(file, [
        {
          path: "name",
          message: `observer.json already has this bridge, under the name ${String(other["name"])}`,
        },
      ]);
    if (own.key !== null && "watch" in other && keyOf(groupOf(other["watch"])) === keyOf(own.key))
      throw usageError(
        `the watch of ${String(other["name"])} uses ${keyOf(own.key)}, and each needs its own key: give --key or --signer`,
      );
  }
  const route = {
    ...old,
    name,
    source: sourceOf(file, own, old ?? {}),
    destination: {
      ...groupOf(old?.["destination"]),
      chainId: destination.chainId,
      consumer: consumerOf(file),
    },
    watch: own.key === null ? undefined : watchOf(file, own, groupOf(old?.["watch"])),
  };
  return {
    ...(own.node && { node: { url: urlOf(own.node.api), tokenFile: "vote.token" } }),
    ...withApiPort(before, own),
    routes:
      old === undefined ? [...routes, route] : routes.map((one) => (one === old ? route : one)),
  };
}

function watchOf({ bridge }: BridgeFile, own: OwnObserver, before: Tree): Tree {
  const { quiet, leastTipGwei } = bridge.destination;
  return {
    ...before,
    rpcUrls: own.rpc,
    quorum: quorumFor("--rpc", { urls: own.rpc, isOwn: own.isOwn, before }),
    startBlock: bridge.deployment?.block,
    ...own.key,
    standalone: own.node === null ? true : undefined,
    ...defined({ quiet, leastTipGwei, mints: bridge.guard?.mints }),
  };
}

/**
 * Identifies a watch's key, to detect reuse: by its account in a remote signer, or else by its
 * file.
 */
function keyOf({ keyFile = "guardian.key", signer }: Partial<KeySettings>): string {
  const { address, file = keyFile } = groupOf(signer);
  return typeof address === "string" ? address.toLowerCase() : String(file);
}

/** @throws CliError */
export function relayConfig(
  file: BridgeFile,
  own: Own & { readonly key: KeySettings },
  before: Tree,
): Tree {
  refuseOtherConsumer(
    file,
    before,
    "relay.json is for another consumer, and a relay serves only one: name another directory with --dir",
  );
  const { leastTipGwei, ...destination } = groupOf(file.tree["destination"]);
  const sender = { ...groupOf(before["sender"]), ...defined({ leastTipGwei }) };
  return {
    ...withApiPort(before, own),
    source: sourceOf(file, own, before),
    destination: {
      ...groupOf(before["destination"]),
      ...destination,
      rpcUrls: own.rpc,
      consumer: consumerOf(file),
    },
    payerKeyFile: own.key.keyFile,
    payerSigner: own.key.signer,
    sender: Object.keys(sender).length > 0 ? sender : undefined,
  };
}

/**
 * Merges the bridge file's `source` into the existing one. An outdated file must not widen the
 * block range: deposits before a raised start may have been paid by hand, and those after an end
 * belong to a successor.
 */
function sourceOf(file: BridgeFile, { sourceRpc, isSourceOwn, warn }: Own, before: Tree): Tree {
  const { where: _replaced, finality, ...old } = groupOf(before["source"]);
  const written = groupOf(file.tree["source"]);
  const startBlock = Math.max(file.bridge.source.startBlock, Number(old["startBlock"] ?? 0));
  const choice = { urls: sourceRpc, isOwn: isSourceOwn, before: old };
  const quorum = quorumFor("--source-rpc", choice);
  const source: Tree = { ...old, ...written, rpcUrls: sourceRpc, quorum, startBlock };
  for (const key of ["startBlock", "endBlock"].filter((one) => source[one] !== written[one]))
    warn(
      `your source.${key} stays ${String(source[key])}, although ${file.path} covers more blocks`,
    );
  const was = finalityText(finality);
  const agreed = finalityText(written["finality"]);
  if ("rpcUrls" in old && mayBeWeaker(agreed, was))
    throw usageError(
      `nothing was written: your source.finality is ${was}, but ${file.path} has ${agreed}, so a reorg could undo a paid deposit. If all trustees have agreed on that, first set it in your configuration`,
    );
  return source;
}

const finalityText = (json: unknown): string =>
  typeof json === "string" || typeof json === "number" ? String(json) : "finalized";

/** Whether a change of finality may accept a block sooner. A tag and a number are not comparable. */
function mayBeWeaker(next: string, before: string): boolean {
  if (next === before || next === "finalized") return false;
  return !(Number(next) > Number(before));
}

const consumerOf = ({ tree }: BridgeFile): unknown => groupOf(tree["deployment"])["address"];

function isSameConsumer({ bridge }: BridgeFile, route: Tree): boolean {
  return (
    String(groupOf(route["destination"])["consumer"]).toLowerCase() === bridge.deployment?.address
  );
}

function refuseOtherConsumer(file: BridgeFile, route: Tree, message: string): void {
  if ("destination" in route && !isSameConsumer(file, route)) throw usageError(message);
}

const defined = (tree: Tree): Tree =>
  Object.fromEntries(Object.entries(tree).filter(([, value]) => value !== undefined));

const withApiPort = (config: Tree, { apiPort }: Own): Tree => ({
  ...config,
  api: { ...groupOf(config["api"]), ...defined({ port: apiPort }) },
});

function urlOf({ host, port }: NodeSettings["api"]): string {
  const local = host === "0.0.0.0" || host === "::" ? "127.0.0.1" : host;
  return `http://${isIPv6(local) ? `[${local}]` : local}:${port}`;
}
