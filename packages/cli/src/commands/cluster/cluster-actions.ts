import { join } from "node:path";
import { type Card, DEFAULT_RULES, hostOf, parseClusterId, thresholdProblems } from "@quorate/core";
import {
  type AddressPlan,
  type ClusterRequest,
  containerAddresses,
  initCluster,
  loopbackAddresses,
  planCluster,
  portsFrom,
  readCharterFile,
  writeCluster,
} from "@quorate/localcluster";
import { parsePostgresUrl } from "@quorate/ports";
import { securityOf } from "@quorate/settings";
import { COMMAND } from "../../command-name.ts";
import { CliError, EXIT, usageError, usageErrors } from "../../failure.ts";
import { SERVER_DEFAULTS } from "../../options.ts";
import { boundsText, charterSummary, warningsOf } from "../../render/charter.ts";
import { jsonDocument, type Terminal } from "../../terminal.ts";
import { readCard } from "../card-file.ts";
import { chooseChain, type Finality } from "./chain-choice.ts";
import { openClusterDirectory } from "./cluster-directory.ts";
import {
  COMPOSE_ADDRESSES,
  COMPOSE_TRUSTEES,
  holdsCluster,
  writeComposeFiles,
} from "./compose-files.ts";
import { type RuleOptions, rulesFrom } from "../trustee/trustee.ts";

export interface CreateOptions extends Partial<RuleOptions> {
  readonly threshold: number;
  readonly out: string;
  readonly name: string;
  readonly etcd?: readonly string[];
  readonly postgres?: string;
  readonly rpc?: readonly string[];
  readonly chainId?: number;
  readonly finality?: Finality;
  readonly basePort: number;
  readonly compose?: true;
  readonly json?: true;
}

export interface InitOptions {
  readonly json?: true;
}

export async function createClusterAction(
  files: readonly string[],
  given: CreateOptions,
  terminal: Terminal,
): Promise<number> {
  const isCompose = given.compose === true;
  if (isCompose === files.length > 0)
    throw usageError(
      isCompose
        ? "--compose takes no cards: it is a rehearsal, and makes the keys of all trustees here"
        : `name the trustees' cards; each makes its own with: ${COMMAND} trustee create NAME --out DIR`,
    );
  const options = { ...SERVER_DEFAULTS, ...(isCompose ? COMPOSE_ADDRESSES : {}), ...given };
  if (isCompose && (await holdsCluster(options.out)))
    return await completeCompose(options, terminal);
  const cards = await Promise.all(files.map(readCard));
  const clusterId = checkCreate(options, isCompose ? null : cards);
  // Where neither chain nor endpoint is named it is Anvil on this machine, which need not run yet.
  const asked = given.rpc === undefined && given.chainId === undefined ? { chainId: 31_337 } : {};
  const { why, feeCapGwei, ...chain } = await chooseChain({ ...options, ...asked });
  const request: ClusterRequest = {
    clusterId,
    trustees: isCompose ? COMPOSE_TRUSTEES : cards.map(({ trustee }) => trustee),
    threshold: options.threshold,
    rules: { ...DEFAULT_RULES, ...rulesFrom(options) },
    etcdHosts: options.etcd,
    postgresUrl: options.postgres,
    chain: { rpcUrls: options.rpc, ...chain },
    feeCapGwei,
    logLevel: "info",
  };
  const planned = planCluster(request, (nodeIds) =>
    isCompose ? containerAddresses(nodeIds) : addressesOf(cards, options.basePort),
  );
  if (!planned.ok) throw usageErrors(planned.error);
  const { charter, place, submitterAddress } = planned.value;
  await writeCluster(planned.value, options.out);
  const composeFiles = isCompose ? await writeComposeFiles(options.out) : [];
  for (const { text } of warningsOf(charter))
    terminal.note(terminal.style.warn(`warning: ${text}`));
  const { contractAddress } = place.chain;
  if (options.json === true) {
    terminal.data(
      jsonDocument({
        ...charterSummary(charter),
        directory: options.out,
        submitterAddress,
        chain: { ...chain, contractAddress, feeCapGwei, why },
        files: [...planned.value.files.map((file) => file.path), ...composeFiles],
      }),
    );
    return EXIT.ok;
  }
  const chosen = [
    `chain.finality ${chain.finality}`,
    ...(chain.pollMs === undefined ? [] : [`chain.pollMs ${chain.pollMs}`]),
    ...(feeCapGwei === undefined ? [] : [`sender.feeCapGwei ${feeCapGwei}`]),
  ];
  terminal.data(
    [
      `${options.out}: cluster ${clusterId}, ${charter.threshold} of ${charter.trustees.length} trustees`,
      `first charter: ${charter.fingerprint}`,
      `tolerates ${boundsText(charter)}`,
      `contract, once it is deployed: ${contractAddress}`,
      `submitter account: ${submitterAddress}`,
      `chain ${chain.chainId}: ${chosen.join(", ")} (${why.join(", ")})`,
    ].join("\n"),
  );
  terminal.note(isCompose ? composeSteps(options) : nextSteps(options));
  return EXIT.ok;
}

type CreateRequest = CreateOptions & Required<Pick<CreateOptions, "etcd" | "postgres" | "rpc">>;

/** Each where its card says; all on this machine when none says anything. */
function addressesOf(cards: readonly Card[], basePort: number): AddressPlan {
  const here = loopbackAddresses(portsFrom(basePort, cards.length));
  const without = cards.filter(({ address }) => address === null);
  if (without.length === cards.length) return here;
  if (without.length > 0)
    throw usageErrors(
      without.map(
        ({ trustee }) =>
          `the card of ${trustee.nodeId} does not say where its node is: it must be made with --address`,
      ),
    );
  return {
    ...here,
    nodes: cards.map(({ address }) => ({
      listen: `/ip4/0.0.0.0/tcp/${address?.split("/").at(-1)}`,
      reachable: address ?? "",
      api: { host: "127.0.0.1", port: 7_701 },
    })),
  };
}

/** Keys that stand are never made anew: what is missing beside them is written. */
async function completeCompose(options: CreateRequest, terminal: Terminal): Promise<number> {
  const { charter } = await readCharterFile(join(options.out, "charter.json"));
  const { clusterId } = charter;
  const files = await writeComposeFiles(options.out);
  if (options.json === true)
    terminal.data(jsonDocument({ clusterId, directory: options.out, files }));
  else
    terminal.data(
      `${options.out}: cluster ${clusterId} stands as it was made; ${files.length === 0 ? "nothing was missing" : `written: ${files.join(", ")}`}`,
    );
  terminal.note(composeSteps(options));
  return EXIT.ok;
}

function composeSteps({ out }: CreateRequest): string {
  const compose = `docker compose --env-file ${join(out, "compose.env")}`;
  return [
    "",
    "Next, from the top of the checkout:",
    "  docker build -f deploy/Dockerfile -t quorate:0.1.0 .",
    "  docker build -f deploy/Dockerfile --target anvil -t quorate-anvil:0.1.0 .",
    `  ${compose} --profile anvil up -d`,
    `  ${compose} exec trustee-1 quorate status`,
    `The page at http://127.0.0.1:7701 asks for the token in ${join(out, "trustee-1", "read.token")}.`,
  ].join("\n");
}

/** All that is wrong with the arguments, at once. */
function checkCreate(options: CreateRequest, cards: readonly Card[] | null) {
  const { threshold, name, postgres } = options;
  const problems = [...thresholdProblems(cards?.length ?? COMPOSE_TRUSTEES, threshold)];
  if (cards?.some(({ address }) => address !== null) === true)
    for (const server of ["etcd", "rpc"] as const)
      if (options[server] === SERVER_DEFAULTS[server])
        problems.push(`--${server} is missing: on a trustee's machine 127.0.0.1 is that machine`);
  const clusterId = parseClusterId(name);
  if (!clusterId.ok) problems.push(clusterId.error.message);
  const postgresUrl = parsePostgresUrl(postgres);
  if (!postgresUrl.ok) problems.push(`--postgres ${postgresUrl.error}`);
  if (problems.length > 0 || !clusterId.ok) throw usageErrors(problems);
  return clusterId.value;
}

function nextSteps({ out }: CreateRequest): string {
  const steps = [
    `${COMMAND} cluster deploy-contract ${out} --pay-with YOUR.key`,
    `${COMMAND} cluster secure-etcd ${out} --certificates           then start etcd with them`,
    `${COMMAND} cluster secure-etcd ${out}`,
    `${COMMAND} cluster init ${out}`,
    `hand each trustee its own directory of ${out}: its files go beside the keys`,
    `${COMMAND} node --config node.json                             each trustee`,
    `${COMMAND} submitter --config ${join(out, "submitter", "submitter.json")}`,
  ];
  return ["", "Next:", ...steps.map((step) => `  ${step}`)].join("\n");
}

export async function initClusterAction(
  directory: string,
  { json }: InitOptions,
  terminal: Terminal,
): Promise<number> {
  const { charter, settings } = await openClusterDirectory(directory);
  const { etcd } = settings;
  const outcome = await initCluster(charter, etcd.hosts, { security: securityOf(etcd) });
  const { clusterId, fingerprint } = charter;
  if (outcome === "another")
    throw new CliError(
      `etcd at ${etcd.hosts.map(hostOf).join(", ")} holds another cluster ${clusterId}, which did not begin with the charter in ${directory}; it was not changed`,
    );
  if (json === true) terminal.data(jsonDocument({ ...charterSummary(charter), outcome }));
  else
    terminal.data(
      outcome === "created"
        ? `cluster ${clusterId}: first charter ${fingerprint} written to etcd`
        : `cluster ${clusterId}: etcd holds its first charter already`,
    );
  return EXIT.ok;
}
