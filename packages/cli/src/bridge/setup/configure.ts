// Writes an observer's or a relay's configuration from the bridge file, after verifying that file
// against the chains.

import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { hostOf } from "@quorate/core";
import { withChecksum } from "@quorate/evm";
import {
  describeProblems,
  loadSettings,
  type NodeSettings,
  nodeSchema,
  relaySchema,
} from "@quorate/platform/settings";
import { readCard } from "../../cluster/access/card-file.ts";
import { updateConfig } from "../../cluster/create/cluster-directory.ts";
import { command, flag, flagOr, group, toggle, type ValuesOf } from "../../shell/command.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { writeConfig } from "../../shell/config/write-config.ts";
import { usageError } from "../../shell/failure.ts";
import { warnIfBesideNode } from "../../shell/keys/directories.ts";
import { SIGNER } from "../../shell/keys/remote-signer.ts";
import { secretFilesOf } from "../../shell/keys/secret-files.ts";
import { addressOf, chooseKey, type SendingKey } from "../../shell/keys/sending-key.ts";
import { wholeNumber } from "../../shell/options.ts";
import { OWN_ENDPOINT } from "../../shell/own-endpoint.ts";
import { copyHeaders, headersSetting, useRpcHeaders } from "../../shell/rpc-headers/use-headers.ts";
import { shellWord } from "../../shell/shell-word.ts";
import type { Output } from "../../shell/terminal.ts";
import { type BridgeFile, FILE, readBridgeFile, refusal, type Tree } from "../bridge-file.ts";
import { allowancesOf, ENDPOINTS, openChains } from "./bridge-chains.ts";
import { checkOwnerKey, insistOnCluster, refuseCharterKeys } from "./cluster-of-bridge.ts";
import { type BridgeAccess, checkDeployment, checkPlan, insistOn } from "./compare.ts";
import { observerConfig, readExistingConfig, relayConfig, watchIn } from "./configurations.ts";
import { type Account, checkAccounts, guardiansOf, tellNext, unfunded } from "./funds.ts";
import { OWN_SOURCE_ENDPOINT, quorumFor } from "./providers.ts";
import { checkRisks } from "./risks.ts";
import { chooseObserverDirectory, giveVoteToken } from "./routes/observer-directory.ts";
import { reportChanges } from "./routes/report-changes.ts";
import { writeRoutes } from "./routes/write-routes.ts";

const apiPortOr = (usual: number): ReturnType<typeof flag<number>> =>
  flag(
    "--api-port <port>",
    `the port for /health, /ready and /metrics (default: ${usual})`,
    wholeNumber(0, 65_535),
  );

const OBSERVER_PORT = 7_801;
const RELAY_PORT = 7_901;
const IF_NO_GUARDIAN = ". If you are not a guardian, add --without-watch";

const verifyWatchStep = (config: string): string =>
  `verify the watch, and tell the guard's owner the result: ${COMMAND} doctor --config ${shellWord(config)}`;

const observer = command({
  about: "write a trustee's observer.json, with its watch; a second bridge becomes a second route",
  inputs: {
    path: FILE,
    directory: flagOr(".", "--dir <dir>", "the trustee's directory, with node.json"),
    home: flag(
      "--out <dir>",
      "the observer's own directory, which the node must not read (default: DIR-observer, or DIR if it has an observer.json)",
    ),
    ...ENDPOINTS,
    isSourceOwn: OWN_SOURCE_ENDPOINT,
    isOwn: OWN_ENDPOINT,
    key: flag(
      "--key <file>",
      "the guardian's key (default: the route's current key, or guardian.key in the observer's directory)",
    ),
    isUnwatched: toggle("--without-watch", "for a trustee that is not a guardian"),
    ...SIGNER,
    apiPort: apiPortOr(OBSERVER_PORT),
  },
  examples: [
    "quorate bridge configure observer --dir anna --out anna-observer \\",
    "  --source-rpc https://a.example,https://b.example,https://c.example \\",
    "  --rpc https://x.example,https://y.example,https://z.example",
  ],
  notes: `The observer's directory also gets a copy of vote.token. A node that has never run also gets --rpc.
Repeat the command when the bridge file changes: settings that you have added stay.`,
  run: async (given, out) => {
    const file = readBridgeFile(given.path);
    const nodeFile = join(given.directory, "node.json");
    const node = readNode(nodeFile);
    insistOnCluster(file, node, nodeFile);
    const trustee = await trusteeIn(given.directory);
    refuseCharterKeys(file, trustee);
    for (const { name, detail } of checkOwnerKey(file.bridge, trustee))
      out.warn(`${name} ${detail}`);
    const directory = chooseObserverDirectory(given);
    const config = join(directory, "observer.json");
    const before = readExistingConfig(config);
    const headers = chooseHeaders(directory, before);
    const oldWatch = watchIn(before, file);
    const hadWatch = Object.keys(oldWatch).length > 0;
    const key = watchKey(given, directory, oldWatch);
    const isWatched = file.bridge.guard !== undefined && !given.isUnwatched;
    const otherwise = hadWatch ? "" : IF_NO_GUARDIAN;
    const guardian = isWatched ? [await guardianWith(key, file, otherwise)] : [];
    const access = await verify(file, given, out);

    const own = {
      ...given,
      warn: out.warn,
      node,
      key: isWatched ? key.settings : null,
    };
    const written = observerConfig(file, own, {
      api: { port: OBSERVER_PORT },
      ...before,
      ...headers,
    });
    const hasRun = existsSync(node.outcomesFile);
    const nodeChoice = { urls: given.rpc, isOwn: given.isOwn, before: node.chain };
    const nodeChain = hasRun
      ? null
      : { rpcUrls: given.rpc, quorum: quorumFor("--rpc", nodeChoice) };
    await writeRoutes(config, written, file, out);
    await copyHeaders(directory, out.note);
    await giveVoteToken(given.directory, directory, written, out);
    if (isWatched) warnIfExposed(key, out, node);
    const keyFlag =
      key.source.kind === "keyFile" ? `--key ${shellWord(key.name)}` : "--key or --signer";
    if (hadWatch && !isWatched)
      out.warn(
        `the watch of ${file.bridge.name} is removed, so you no longer approve payments or pause a theft. To restore it, repeat the command with ${keyFlag} in place of --without-watch`,
      );
    if (nodeChain !== null) {
      await copyHeaders(given.directory, out.note);
      await updateConfig(nodeFile, "chain", nodeChain, headersSetting(given.directory));
      out.note(`${nodeFile} has your endpoints: ${given.rpc.map(hostOf).join(", ")}`);
    } else if (node.chain.rpcUrls.some((url) => !given.rpc.includes(url)))
      out.note(`${nodeFile} keeps its own endpoints in chain.rpcUrls, because the node has run`);
    reportChanges(config, before, written, out, given.directory);

    const funds = await checkAccounts(access, [
      ...guardian,
      ...(node.order === "trustees" ? trustee : []),
    ]);
    out.answer({ config, route: file.bridge.name, isWatched, unfunded: unfunded(funds) }, config);
    tellNext(out, funds, [
      `compare the cluster's charter with another trustee: ${node.charter}`,
      `${COMMAND} node --config ${shellWord(nodeFile)}`,
      `${COMMAND} observe --config ${shellWord(config)}`,
      ...(isWatched ? [verifyWatchStep(config)] : []),
    ]);
  },
});

const watch = command({
  about:
    "write observer.json for a guardian that is not a trustee, and runs a watch without a node",
  inputs: {
    path: FILE,
    directory: flagOr(".", "--dir <dir>", "the guardian's directory"),
    ...ENDPOINTS,
    isSourceOwn: OWN_SOURCE_ENDPOINT,
    isOwn: OWN_ENDPOINT,
    key: flag(
      "--key <file>",
      "the guardian's key (default: the route's current key, or guardian.key in that directory)",
    ),
    ...SIGNER,
    apiPort: apiPortOr(OBSERVER_PORT),
  },
  examples: [
    "quorate bridge configure watch --dir emil \\",
    "  --source-rpc https://a.example,https://b.example,https://c.example \\",
    "  --rpc https://x.example,https://y.example,https://z.example",
  ],
  notes: `The key comes from \`quorate bridge key\`, and its address must be in the file's "guard.guardians".
This watch approves and pauses, but does not vote or report to a node, so monitor it separately.`,
  run: async (given, out) => {
    const { directory } = given;
    const file = readBridgeFile(given.path);
    if (file.bridge.guard === undefined)
      throw refusal(file, [{ path: "guard", message: "is missing, and only a guard has a watch" }]);
    const config = join(directory, "observer.json");
    const before = readExistingConfig(config);
    const headers = chooseHeaders(directory, before);
    if ("node" in before || existsSync(join(directory, "node.json")))
      throw usageError(
        `${directory} is a trustee's directory, and a watch without a node would not vote. Use ${COMMAND} bridge configure observer, or another --dir`,
      );
    const key = watchKey(given, directory, watchIn(before, file));
    const guardian = await guardianWith(key, file, "");
    const access = await verify(file, given, out);

    const own = { ...given, warn: out.warn, node: null, key: key.settings };
    const written = observerConfig(file, own, {
      api: { port: OBSERVER_PORT },
      ...before,
      ...headers,
    });
    await writeRoutes(config, written, file, out);
    await copyHeaders(directory, out.note);
    warnIfExposed(key, out);
    reportChanges(config, before, written, out);

    const funds = await checkAccounts(access, [guardian]);
    out.answer({ config, route: file.bridge.name, unfunded: unfunded(funds) }, config);
    tellNext(out, funds, [
      `${COMMAND} observe --config ${shellWord(config)}`,
      verifyWatchStep(config),
    ]);
  },
});

const relay = command({
  about: "write a relay's relay.json",
  inputs: {
    path: FILE,
    directory: flagOr(".", "--dir <dir>", "the relay's directory"),
    ...ENDPOINTS,
    isSourceOwn: OWN_SOURCE_ENDPOINT,
    key: flag(
      "--key <file>",
      "the key that pays for gas (default: the current key, or relay.key in that directory)",
    ),
    ...SIGNER,
    apiPort: apiPortOr(RELAY_PORT),
  },
  examples: [
    "quorate bridge configure relay \\",
    "  --source-rpc https://a.example,https://b.example,https://c.example \\",
    "  --rpc https://x.example,https://y.example,https://z.example",
  ],
  notes: "Repeat it when the bridge file changes: settings that you have added stay.",
  run: async (given, out) => {
    const { directory } = given;
    const file = readBridgeFile(given.path);
    const config = join(directory, "relay.json");
    const before = readExistingConfig(config);
    const headers = chooseHeaders(directory, before);
    const configured = { keyFile: before["payerKeyFile"], signer: before["payerSigner"] };
    const key = chooseKey(given, directory, configured, "relay.key");
    const address = await addressOf(key, file.bridge.destination.chainId);
    if (guardiansOf(file.bridge).some((guardian) => guardian.address === address))
      throw usageError(
        `${key.name} is a guardian's key, and a pause must not queue behind payments. Create a separate key for the relay`,
      );
    const access = await verify(file, given, out);

    const own = { ...given, warn: out.warn, key: key.settings };
    const written = relayConfig(file, own, { api: { port: RELAY_PORT }, ...before, ...headers });
    await writeConfig(config, written, (draft) =>
      loadSettings({ schema: relaySchema, file: draft, env: {} }),
    );
    await copyHeaders(directory, out.note);
    warnIfExposed(key, out);
    reportChanges(config, before, written, out);

    const funds = await checkAccounts(access, [{ role: "relay", name: file.bridge.name, address }]);
    out.answer({ config, address, unfunded: unfunded(funds) }, config);
    tellNext(out, funds, [`${COMMAND} relay --config ${shellWord(config)} --follow`]);
  },
});

export const configure = group({ observer, watch, relay }, (self) => {
  self.description("write a party's configuration from the bridge file");
});

/**
 * Returns the `rpcHeadersFile` setting if the user gave a headers file. Otherwise the existing
 * configuration keeps its headers file, and this command sends those headers too.
 * @throws CliError
 */
function chooseHeaders(directory: string, before: Tree): Tree {
  const setting = headersSetting(directory);
  const { rpcHeadersFile } = before;
  if (setting.rpcHeadersFile === undefined && typeof rpcHeadersFile === "string")
    useRpcHeaders({ rpcHeadersFile: resolve(directory, rpcHeadersFile) });
  return setting;
}

/**
 * Risks only warn here, because a bridge that already holds money needs its watches and relays.
 * @throws CliError if the chain differs from the file
 */
async function verify(
  file: BridgeFile,
  given: ValuesOf<typeof ENDPOINTS>,
  out: Output,
): Promise<BridgeAccess> {
  const chains = await openChains(file, given, out);
  const access = { file, chains, allowances: await allowancesOf(file, chains) };
  insistOn([...(await checkPlan(access)), ...(await checkDeployment(access))], file, out);
  for (const { name, detail } of await checkRisks(access)) out.warn(`${name}: ${detail}`);
  return access;
}

function readNode(file: string): NodeSettings {
  if (!existsSync(file))
    throw usageError(
      `${file} is missing: first run ${COMMAND} trustee join, and give its directory with --dir`,
    );
  const loaded = loadSettings({ schema: nodeSchema, file, env: process.env });
  if (loaded.ok) return loaded.value;
  throw usageError(describeProblems(loaded.error));
}

/**
 * The trustee's account from card.json, the file with its public keys. Empty if the directory has
 * no such file.
 */
async function trusteeIn(directory: string): Promise<readonly Account[]> {
  const file = join(directory, "card.json");
  if (!existsSync(file)) return [];
  const { nodeId, evmAddress } = (await readCard(file)).trustee;
  return [{ role: "trustee", name: nodeId, address: evmAddress }];
}

/**
 * Chooses the guardian key with which the bridge's watch signs.
 * @throws CliError
 */
function watchKey(
  given: Parameters<typeof chooseKey>[0],
  directory: string,
  watch: Tree,
): SendingKey {
  const { keyFile, signer } = watch;
  return chooseKey(given, directory, { keyFile, signer }, "guardian.key");
}

async function guardianWith(
  key: SendingKey,
  file: BridgeFile,
  otherwise: string,
): Promise<Account> {
  const address = await addressOf(key, file.bridge.destination.chainId, otherwise);
  const found = guardiansOf(file.bridge).find((guardian) => guardian.address === address);
  if (found !== undefined) return found;
  const message = `lacks ${withChecksum(address)}, the address of ${key.name}${otherwise}`;
  throw refusal(file, [{ path: "guard.guardians", message }]);
}

/**
 * Warns if an intruder on a node could use the key, through its files or a shared remote signer.
 */
function warnIfExposed({ source }: SendingKey, out: Output, node?: NodeSettings): void {
  for (const file of secretFilesOf(source)) warnIfBesideNode(file, out.warn);
  if (source.kind !== "remote" || node === undefined) return;
  const host = hostOf(source.url);
  if (
    [node.evmSigner, node.payerSigner].some(
      (one) => one.kind === "remote" && hostOf(one.url) === host,
    )
  )
    out.warn(
      `the node uses the signer ${host} too. Web3Signer lets each client use all of its keys, so an intruder on the node could act as your guardian. Give the guardian a separate signer`,
    );
}
