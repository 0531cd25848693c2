import { existsSync } from "node:fs";
import { join } from "node:path";
import { loadKeyFile } from "@quorate/evm";
import { Option } from "commander";
import { command, flag, option, toggle, type ValuesOf } from "../../shell/command.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { EXIT, usageError } from "../../shell/failure.ts";
import { httpUrls, wholeNumber } from "../../shell/options.ts";
import { OWN_ENDPOINT } from "../../shell/own-endpoint.ts";
import { shellWord } from "../../shell/shell-word.ts";
import type { Output } from "../../shell/terminal.ts";
import { DIRECTORY, openClusterDirectory } from "../create/cluster-directory.ts";
import { refuseOtherContract } from "../create/deploy-contract.ts";
import {
  AUTHORITIES,
  hasAuthorities,
  ROOT_PASSWORD_FILE,
  refuseOtherAuthorities,
} from "../create/etcd-credentials.ts";
import { endpointsFrom } from "../create/own-endpoints.ts";
import { refuseUnfitNames } from "../create/secure-etcd.ts";
import { SUBMITTER_AUTHORITY } from "../create/submitter-certificate.ts";
import { publishClusterFile } from "../join/publish.ts";
import { ensureContract } from "./contract.ts";
import { openEtcdDeployment } from "./deployment.ts";
import { replaceEndpoints } from "./endpoints.ts";
import { ensureCharter, ensureUsers } from "./etcd-data.ts";
import { checkMembers, ensureCertificates, nameMembers, writeMemberConfigs } from "./etcd-files.ts";
import { checkPayingAccount } from "./paying-account.ts";
import { isWaiting, outcomesOf, type Step, stepLine } from "./step.ts";
import {
  checkChoices,
  checkPostgres,
  ensureLedger,
  listenAddressFrom,
  placeSubmitter,
  publicUrlsFrom,
  submitterUrlsOf,
} from "./submitter.ts";
import { checkTransport, ensureHttps } from "./submitter-tls.ts";

const INPUTS = {
  directory: DIRECTORY,
  payWith: flag(
    "--pay-with <file>",
    "file with the private key that pays for the contract; it gets no rights",
  ),
  rpc: flag(
    "--rpc <urls>",
    "your own EVM endpoints, separated by commas, if they have changed since `cluster create`",
    httpUrls,
  ),
  ownEndpoint: OWN_ENDPOINT,
  submitterUrls: flag(
    "--submitter-url <urls>",
    "etcd mode: where the nodes reach the submitter; a standby's URL follows after a comma",
    publicUrlsFrom,
  ),
  listen: flag(
    "--submitter-listen <host:port>",
    "etcd mode: where the submitter listens (default: as configured, on 127.0.0.1). Beyond loopback it serves HTTPS",
    listenAddressFrom,
  ),
  nodeUrls: flag(
    "--node-urls <urls>",
    "etcd mode: the nodes' APIs, separated by commas, from which a restored submitter fetches the ledger",
    publicUrlsFrom,
  ),
  etcdHosts: flag(
    "--etcd <urls>",
    "etcd mode: all of etcd's members, separated by commas, if they have changed since `cluster create`",
    httpUrls,
  ),
  quotaBytes: flag(
    "--etcd-quota <bytes>",
    "etcd mode: the size to which etcd's database may grow (default: 2 GiB)",
    wholeNumber(1_048_576, Number.MAX_SAFE_INTEGER),
  ),
  // Commander gives both flags one value, which is undefined if neither is given.
  turnLedgerOn: toggle("--ledger", "etcd mode: turn the ledger on, after an earlier --no-ledger"),
  ledger: option<boolean | undefined>(
    new Option("--no-ledger", "etcd mode: keep no ledger; `audit` then does not work"),
  ),
};
type Inputs = ValuesOf<typeof INPUTS>;

export const deployCluster = command({
  about: "run all steps after `cluster create`, and write cluster.json for the trustees",
  inputs: INPUTS,
  examples: [
    "quorate cluster deploy prod --pay-with funded.key",
    "quorate cluster deploy prod --pay-with funded.key \\",
    "  --submitter-url https://operator.example:7600 --submitter-listen 0.0.0.0:7600",
    "quorate cluster deploy prod --pay-with funded.key \\",
    "  --submitter-url https://proxy.example --submitter-listen 127.0.0.1:7600      behind your TLS proxy",
    "quorate cluster deploy prod --rpc https://x.example,https://y.example           new providers",
  ],
  notes: `If it must wait for etcd or for funds, it says what to do and exits with 1. Run it again to continue.
It remembers all flags except --pay-with. Repeating it is harmless, and renews the certificates that are due.
It refuses an http:// URL beyond loopback, unless QUORATE_PLAIN_HOSTS lists the host.`,
  run,
});

async function run(inputs: Inputs, out: Output): Promise<number> {
  const { directory } = inputs;
  const steps: Step[] = [];
  for await (const step of stepsOf(inputs, out)) {
    steps.push(step);
    if (!out.json) out.data(stepLine(step));
  }
  const waits = steps.filter(isWaiting);
  if (waits.length > 0) {
    out.answer({ directory, state: "waiting", steps, clusterFile: null, fingerprint: null }, null);
    out.note(whatToDo(inputs, waits));
    return EXIT.failed;
  }
  const { settings } = await openClusterDirectory(directory, "chain");
  const hasSubmitter = !("nodeId" in settings);
  const cluster = hasSubmitter ? await openEtcdDeployment(directory) : null;
  const published = await publishClusterFile(directory, {
    submitterUrl: cluster ? submitterUrlsOf(cluster, inputs)[0] : undefined,
    ledgerSources: cluster ? submitterUrlsOf(cluster, inputs) : undefined,
  });
  const { path, fingerprint, isChanged } = published;
  const lastStep = outcomesOf("cluster file").done(isChanged ? path : `${path} is unchanged`);
  out.answer(
    { directory, state: "done", steps, clusterFile: path, fingerprint },
    `${stepLine(lastStep)}\nfingerprint: ${fingerprint}`,
  );
  if (!out.json) out.note(nextSteps(directory, path, hasSubmitter));
  return EXIT.ok;
}

/**
 * Runs the steps. There is no record of progress: each step finds out from the directory or a
 * server whether it is done. A step that waits holds up only those that need it, so that one run
 * tells the operator everything that is missing.
 */
async function* stepsOf(inputs: Inputs, out: Output): AsyncGenerator<Step> {
  const { directory, payWith, rpc, ownEndpoint } = inputs;
  if (rpc === undefined && ownEndpoint) throw usageError("--own-endpoint goes with --rpc");
  const endpoints = rpc === undefined ? null : endpointsFrom(rpc, ownEndpoint);
  const open = () => openClusterDirectory(directory, "chain");
  const cluster = await open();
  const hasEtcd = !("nodeId" in cluster.settings);
  refuseOtherContract(directory, cluster);
  if (hasEtcd) await checkEtcdMode(inputs, out);
  else refuseEtcdFlags(inputs);
  const privateKey = payWith === undefined ? null : await loadKeyFile(payWith);

  if (endpoints !== null) yield await replaceEndpoints(directory, cluster, endpoints, out);
  yield await ensureContract(await open(), privateKey, out);
  if (hasEtcd) yield* etcdSteps(inputs, out);
  yield await checkPayingAccount(await open(), out);
}

async function* etcdSteps(inputs: Inputs, out: Output): AsyncGenerator<Step> {
  const open = () => openEtcdDeployment(inputs.directory);
  if (inputs.etcdHosts !== undefined) await nameMembers(await open(), inputs.etcdHosts);
  yield await placeSubmitter(await open(), inputs, out);
  yield await ensureLedger(await open(), inputs);
  yield await ensureHttps(await open(), inputs, out);
  yield await ensureCertificates(await open());
  yield await writeMemberConfigs(await open(), inputs.quotaBytes);
  const users = await ensureUsers(await open());
  yield users;
  if (isWaiting(users)) return yield outcomesOf("charter").waiting("it needs etcd's users");
  // etcd has run now, so its members' files must no longer found a cluster.
  await writeMemberConfigs(await open(), undefined);
  yield await ensureCharter(await open(), out);
  await checkPostgres(await open(), out);
}

/** Finds bad input before anything is paid or written. */
async function checkEtcdMode(inputs: Inputs, out: Output): Promise<void> {
  const cluster = await openEtcdDeployment(inputs.directory);
  refuseUnfitNames(cluster.charter.trustees.map(({ nodeId }) => nodeId));
  checkMembers(cluster, inputs.etcdHosts);
  if (hasAuthorities(cluster.directory)) refuseOtherAuthorities(cluster.directory);
  checkChoices(cluster, inputs);
  checkTransport(cluster, inputs, out);
}

function refuseEtcdFlags(inputs: Inputs): void {
  const { submitterUrls, listen, nodeUrls, etcdHosts, quotaBytes, ledger } = inputs;
  const flags = [submitterUrls, listen, nodeUrls, etcdHosts, quotaBytes];
  if (flags.some((value) => value !== undefined) || ledger === false)
    throw usageError(
      "this cluster is in BFT mode, which has no etcd or submitter, and always keeps a ledger: give no flag but --pay-with and --rpc",
    );
}

function whatToDo({ directory, payWith }: Inputs, waits: readonly Step[]): string {
  const actions = new Set(waits.flatMap(({ action }) => action ?? []));
  const needsKey = waits.some(({ name }) => name === "contract");
  const key = needsKey ? ` --pay-with ${shellWord(payWith ?? "FILE")}` : "";
  return [
    "",
    "To do:",
    ...[...actions].map((action) => `- ${action}`),
    "",
    `Then run: ${COMMAND} cluster deploy ${shellWord(directory)}${key}`,
  ].join("\n");
}

function nextSteps(directory: string, clusterFile: string, hasSubmitter: boolean): string {
  const offline = [ROOT_PASSWORD_FILE, AUTHORITIES, SUBMITTER_AUTHORITY]
    .map((name) => join(directory, name))
    .filter((path) => existsSync(path));
  const submitterFile = shellWord(join(directory, "submitter", "submitter.json"));
  return [
    "",
    "Next:",
    ...(hasSubmitter
      ? [`- Start the submitter: ${COMMAND} submitter --config ${submitterFile}`]
      : []),
    `- Send ${clusterFile} to each trustee. Tell it the fingerprint by another channel, such as a call.`,
    `- Each trustee runs: ${COMMAND} trustee join cluster.json --dir ITS_DIRECTORY --fingerprint FINGERPRINT --rpc ITS_ENDPOINTS`,
    ...(offline.length > 0 ? [`- Move to offline storage: ${offline.join(", ")}`] : []),
  ].join("\n");
}
