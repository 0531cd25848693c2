import {
  addressOfCreation,
  ContractCreator,
  type Creation,
  hasCode,
  JOB_TOPIC,
  loadArtifact,
} from "@quorate/bridge/chain";
import { inCoins } from "@quorate/bridge/deposits";
import { parseEvmAddress } from "@quorate/core";
import { loadKeyFile, withChecksum } from "@quorate/evm";
import { toolDependencies } from "@quorate/founding";
import { shortDeadlineWarning } from "../../cluster/create/bridge-needs.ts";
import { command, flag, required, toggle, type ValuesOf } from "../../shell/command.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { offerToCancel } from "../../shell/consent.ts";
import { CliError, must } from "../../shell/failure.ts";
import { parsedBy } from "../../shell/options.ts";
import type { Output } from "../../shell/terminal.ts";
import {
  type BridgeFile,
  FILE,
  readBridgeFile,
  refusal,
  saveBridgeFile,
  withGroups,
} from "../bridge-file.ts";
import { ALLOW_MISMATCH, applyOverrides } from "../mismatches.ts";
import { THRESHOLD } from "../payments/approval-count.ts";
import { checkMailboxFilter, plannedPath } from "./adapter-path.ts";
import {
  checkDeployedApprovals,
  checkPlannedApprovals,
  withDefaultApprovals,
} from "./approvals.ts";
import { allowancesOf, ENDPOINTS, openChains } from "./bridge-chains.ts";
import {
  type BridgeCluster,
  CLUSTER,
  checkOwnerKey,
  openCluster,
  presentThreshold,
} from "./cluster-of-bridge.ts";
import { type BridgeAccess, checkDeployment, checkPlan, insistOn } from "./compare.ts";
import { tellConfirmations } from "./confirmations.ts";
import {
  checkCounterparts,
  requireCounterparts,
  UNPROVEN_KEY,
} from "./counterparts/counterparts.ts";
import { withSourceDecimals } from "./counterparts/tokens.ts";
import { describePlan, encodeCreation, prepareCreation } from "./creation-plan.ts";
import {
  checkAccounts,
  checkGuardFunds,
  guardiansOf,
  tellFunding,
  tellNext,
  unfunded,
} from "./funds.ts";
import { deploySource, INSTALL_DVN } from "./layerzero/deploy-source.ts";
import { checkFinalityDepth } from "./layerzero/finality-depth.ts";
import { checkRisks } from "./risks.ts";
import { compareWithDeployed, findEarlierConsumers } from "./routes/deployed-routes.ts";
import { readSuccessor } from "./routes/successor.ts";
import { sendCreation } from "./send-creation.ts";

const INPUTS = {
  path: FILE,
  artifact: required("--artifact <file>", "the compiled consumer, from Foundry, Hardhat or solc"),
  contract: flag("--contract <name>", "the consumer's name, if that file has several contracts"),
  sendLibrary: flag(
    "--send-library <address>",
    "deploy QuorateDvnSource on the source chain, for this send library of LayerZero",
    parsedBy(parseEvmAddress),
  ),
  cluster: CLUSTER,
  payWith: required(
    "--pay-with <file>",
    "file with the private key that pays for gas; it gets no rights in a guard",
  ),
  ...ENDPOINTS,
  dryRun: toggle("--dry-run", "run all checks and print the address, but send and write nothing"),
  isSourceFuture: toggle("--future-source", "the source contract is deployed later"),
  succeeds: flag("--succeeds <file>", "start at the block after the end of this older bridge file"),
  isAnother: toggle("--another", "deploy even if another consumer pays the same deposits"),
  threshold: THRESHOLD,
  allowedMismatches: ALLOW_MISMATCH,
};
type Given = ValuesOf<typeof INPUTS>;

export const deploy = command({
  about: "deploy your compiled guard or other consumer as the bridge file says",
  inputs: INPUTS,
  examples: [
    "quorate bridge deploy --cluster prod --artifact out/Treasury.sol/Treasury.json \\",
    "  --pay-with deployer.key \\",
    "  --source-rpc https://a.example,https://b.example,https://c.example \\",
    "  --rpc https://x.example,https://y.example,https://z.example",
  ],
  notes: `It adds "cluster" and "deployment" to the file before it sends. After a crash, repeat it with the
same key: it never deploys twice. The constructor's parameters are filled by name, from the file and
its "arguments". For an approval guard, "arguments.approvalsRequired" defaults to the cluster's
threshold plus one. --threshold is needed only without --cluster, or after a change of charter.
It refuses a set-up that can lose the money, such as a consumer without an approval guard.`,
  run,
});

async function run(given: Given, out: Output): Promise<void> {
  const { sendLibrary } = given;
  if (sendLibrary !== undefined) return await deploySource({ ...given, sendLibrary }, out);
  let file =
    given.succeeds === undefined
      ? readBridgeFile(given.path)
      : readSuccessor(given.path, given.succeeds, out);
  const cluster = given.cluster === undefined ? null : await openCluster(given.cluster, file);
  if (cluster !== null) {
    const recorder = withChecksum(cluster.chain.contractAddress);
    file = withGroups(file, { cluster: { id: cluster.clusterId, recorder } });
    const warning = shortDeadlineWarning(cluster.charter);
    if (warning !== null) out.warn(warning);
  }
  const owner = checkOwnerKey(file.bridge, cluster?.trustees);
  insistOn(applyOverrides(owner, given.allowedMismatches), file, out);
  const privateKey = await loadKeyFile(given.payWith);
  const chains = await openChains(file, given, out);
  const planned = { file, chains, allowances: await allowancesOf(file, chains) };
  const creator = new ContractCreator({ ...chains.sending, privateKey }, toolDependencies());

  const isThere = await isDeployed(planned);
  if (isThere) out.note("it was deployed already");
  const access = isThere ? planned : await create(planned, cluster, creator, given, out);
  if (access === null) return;
  insistOn(await checkDeployment(access), access.file, out);
  if (isThere) await checkAgain(access, cluster, given, out);
  const isUnsaved =
    JSON.stringify(access.file.tree) !== JSON.stringify(JSON.parse(access.file.text));
  if (isUnsaved && !given.dryRun) await saveBridgeFile(access.file);

  const { deployment } = access.file.bridge;
  const accounts = [...guardiansOf(file.bridge), ...(cluster?.payers ?? [])];
  const funds = [...(await checkGuardFunds(access)), ...(await checkAccounts(access, accounts))];
  out.answer(
    { ...deployment, isNew: !isThere, unfunded: unfunded(funds) },
    withChecksum(deployment?.address ?? ""),
  );
  const steps = [
    `publish ${file.path}`,
    `each trustee: ${COMMAND} bridge configure observer`,
    `each relay: ${COMMAND} bridge configure relay`,
    ...(file.topic === JOB_TOPIC ? [INSTALL_DVN] : []),
    `the owner, before any money goes in: ${COMMAND} bridge check`,
  ];
  tellNext(out, [], steps);
  tellFunding(out, funds);
}

/** Repeats the checks of `create` that can also fail for an existing deployment. @throws CliError */
async function checkAgain(
  access: BridgeAccess,
  cluster: BridgeCluster | null,
  given: Given,
  out: Output,
): Promise<void> {
  const { file, chains } = access;
  requireCounterparts(await checkCounterparts(access, given), file, out);
  const threshold = await presentThreshold(chains, cluster, given.threshold);
  const risks = [...(await checkRisks(access)), ...checkDeployedApprovals(file.bridge, threshold)];
  insistOn(applyOverrides(risks, given.allowedMismatches), file, out);
}

async function isDeployed({ file, chains }: BridgeAccess): Promise<boolean> {
  const { deployment } = file.bridge;
  return deployment !== undefined && (await hasCode(chains.destination, deployment.address));
}

/**
 * Checks the plan, and deploys the consumer. The nonce is saved in the bridge file before the
 * transaction is signed, so a rerun reuses it and can't deploy twice.
 * @returns null in a dry run
 */
async function create(
  planned: BridgeAccess,
  cluster: BridgeCluster | null,
  creator: ContractCreator,
  given: Given,
  out: Output,
): Promise<BridgeAccess | null> {
  const { chains } = planned;
  const artifact = must(loadArtifact(given.artifact, given.contract));
  const threshold = await presentThreshold(chains, cluster, given.threshold);
  const scaled = await withSourceDecimals(planned.file, chains, artifact);
  const file = withDefaultApprovals(scaled, artifact, threshold);
  const access = { ...planned, file };
  const { allowedMismatches } = given;
  const plan = [
    ...(await checkPlan(access, given.isSourceFuture)),
    ...applyOverrides(await checkRisks(access), allowedMismatches),
    ...checkPlannedApprovals(file.bridge, artifact, threshold, allowedMismatches),
  ];
  insistOn(plan, file, out);
  const depth = await checkFinalityDepth(file, chains, allowedMismatches);
  insistOn([...checkMailboxFilter(file, plannedPath(file)), ...depth], file, out);
  const resumed = await unfinishedCreation(file, creator);
  const creation = resumed ?? { payer: creator.address, nonce: await creator.nextNonce() };
  if (resumed === null) {
    const { checks, gaps, cleared } = await compareWithDeployed(
      access,
      addressOfCreation(creation),
      given,
    );
    if (!given.isAnother) await refuseSecond(access, creator, creation, cleared);
    insistOn([...checks, ...gaps], file, out);
  }
  const address = withChecksum(addressOfCreation(creation));
  const encoded = encodeCreation(access, artifact);
  const plannedCode = encoded.ok ? encoded.value : undefined;
  const compared = await checkCounterparts(access, {
    ...given,
    plannedAddress: address,
    plannedCode,
  });
  const unproven = compared.filter(({ name }) => name === UNPROVEN_KEY);
  requireCounterparts(
    compared.filter(({ name }) => name !== UNPROVEN_KEY),
    file,
    out,
  );
  // A wrong argument or a reverting constructor also prevents the simulation, so report those first.
  const { data, costWei } = await prepareCreation(access, artifact, creator);
  insistOn(unproven, file, out);
  out.note(describePlan(access, artifact.name, address));
  tellConfirmations(access, cluster, out);

  const balanceWei = await chains.destination.balanceWei(creator.address, {});
  const lack = `${withChecksum(creator.address)} has ${inCoins(balanceWei)}, and the deployment may need ${inCoins(costWei)}: fund it`;
  if (given.dryRun) {
    if (balanceWei < costWei) out.warn(lack);
    out.answer({ address: address.toLowerCase(), ...creation, costWei, isDryRun: true }, address);
    return null;
  }
  if (balanceWei < costWei) throw new CliError(lack);
  await offerToCancel("Deploy it?", "nothing was sent", out);

  // Save the current head as a lower bound of the deployment's block. It remains valid after a
  // crash.
  const block =
    (resumed && file.bridge.deployment?.block) ??
    Number((await chains.destination.head({})).number);
  const deployment = { address, block, payer: withChecksum(creation.payer), nonce: creation.nonce };
  const saved = await saveBridgeFile(withGroups(file, { deployment }));
  out.note(`deploying to chain ${chains.sending.chainId} and waiting for a block…`);
  await sendCreation(creator, creation, data);
  return { ...access, file: saved };
}

/**
 * The deployment that an earlier run started. Null if there is none, or another transaction has
 * used its nonce.
 */
async function unfinishedCreation(
  file: BridgeFile,
  creator: ContractCreator,
): Promise<Creation | null> {
  const { deployment } = file.bridge;
  if (deployment === undefined) return null;
  const { address, payer, nonce } = deployment;
  if (payer === undefined || nonce === undefined || addressOfCreation({ payer, nonce }) !== address)
    throw refusal(file, [
      {
        path: "deployment.address",
        message: 'the chain has no contract there. To deploy one, remove "deployment"',
      },
    ]);
  if ((await creator.stateOf({ payer, nonce })) === "void") return null;
  if (payer === creator.address) return { payer, nonce };
  const message = `this account's deployment may still be mined. Repeat the command with its key, or remove "deployment" if nothing was sent`;
  throw refusal(file, [{ path: "deployment.payer", message }]);
}

/**
 * Refuses if this key has already deployed a consumer for the same source, which an outdated copy
 * of the file would not show. Two funded consumers would pay each deposit twice.
 */
async function refuseSecond(
  access: BridgeAccess,
  creator: ContractCreator,
  { payer, nonce }: Creation,
  cleared: readonly string[],
): Promise<void> {
  // The search below sees only mined deployments, so refuse while a transaction is pending.
  if (nonce > 0 && (await creator.stateOf({ payer, nonce: nonce - 1 })) === "open")
    throw new CliError(
      `a transaction of ${withChecksum(payer)} is not mined yet, and may be an earlier deployment. Nothing was sent: repeat the command once that transaction is mined`,
    );
  const { file } = access;
  const [address] = await findEarlierConsumers(access, { payer, nonce }, cleared);
  if (address !== undefined)
    throw new CliError(
      `this key has deployed ${withChecksum(address)} for the same source, and two consumers would pay each deposit twice from source.startBlock ${file.bridge.source.startBlock} on. Use the copy of ${file.path} that names it. For a successor, give that copy to --succeeds. If both may act on the same logs, add that address to the list source.sharedWith. --another deploys anyway, but declares nothing to the observers`,
    );
}
