// Deploys `QuorateDvnSource`, the half of a LayerZero verifier (DVN) that is on the source chain.
// Its path and confirmations come from the receiving half's arguments, so the two halves can't
// differ.

import {
  addressOfCreation,
  bareName,
  ContractCreator,
  type Creation,
  callView,
  contractAt,
  creationDataOf,
  findLayerZeroEndpoint,
  hasCode,
  integerOf,
  JOB_EVENT,
  JOB_TOPIC,
  loadDvnSourceArtifact,
} from "@quorate/bridge/chain";
import { inCoins } from "@quorate/bridge/deposits";
import { type EvmAddress, isRecord } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import { loadKeyFile, newestBlockNumber, withChecksum } from "@quorate/evm";
import { toolDependencies } from "@quorate/founding";
import { COMMAND } from "../../../shell/command-name.ts";
import { offerToCancel } from "../../../shell/consent.ts";
import { CliError, must, usageError } from "../../../shell/failure.ts";
import { fields } from "../../../shell/table.ts";
import type { Output } from "../../../shell/terminal.ts";
import {
  type BridgeFile,
  readBridgeFile,
  refusal,
  saveBridgeFile,
  type Tree,
  withGroups,
} from "../../bridge-file.ts";
import {
  addressOfWord,
  argumentNamed,
  describeWord,
  plannedPath,
  readPath,
} from "../adapter-path.ts";
import { type BridgeChains, openChains } from "../bridge-chains.ts";
import { insistOn } from "../compare.ts";
import { tellNext } from "../funds.ts";
import { NONCES_SEARCHED, sendCreation } from "../send-creation.ts";
import { checkFinalityDepth } from "./finality-depth.ts";

export interface SourceRequest {
  readonly path: string | undefined;
  readonly artifact: string;
  readonly payWith: string;
  readonly sendLibrary: EvmAddress;
  readonly sourceRpc: readonly string[];
  readonly rpc: readonly string[];
  readonly dryRun: boolean | undefined;
  readonly allowedMismatches: string | undefined;
}

/** A placeholder for `source.address`, used in memory until the real address is known. */
const UNDEPLOYED = `0x${"1".repeat(40)}`;

/**
 * The instruction to print once the verifier's contract on the destination chain is deployed too.
 */
export const INSTALL_DVN =
  "the application's owner: install both halves in the order of docs/bridge/adapters.md. Do not use lz:oapp:wire for that: it changes both sides at once, which blocks the channel if a packet is in flight. Afterwards add both halves to its configuration, or its next run removes them";

const sourceOf = ({ source }: Tree): Tree => (isRecord(source) ? source : {});

export async function deploySource(request: SourceRequest, out: Output): Promise<void> {
  const file = readBridgeFile(request.path, (tree) => ({
    ...tree,
    source: { address: UNDEPLOYED, event: JOB_EVENT, startBlock: 0, ...sourceOf(tree) },
  }));
  if (file.topic !== JOB_TOPIC)
    throw refusal(file, [{ path: "source.event", message: `must be ${JOB_EVENT}` }]);
  const data = encodeCreation(file, request);
  const chains = await openChains(file, request, out);
  const isNew = !(await hasCode(chains.source, file.bridge.source.address));
  if (!isNew) out.note("it was deployed already");
  const deployed = isNew ? await create(file, chains, data, request, out) : file;
  if (deployed === null) return;
  await requireSameArguments(deployed, chains, request.sendLibrary);
  const { address } = deployed.bridge.source;
  out.answer({ address, isNew }, withChecksum(address));
  tellNext(
    out,
    [],
    [
      `${COMMAND} bridge deploy, with the artifact of QuorateRepeatableDvn and without --send-library`,
    ],
  );
}

function encodeCreation(file: BridgeFile, { artifact, sendLibrary }: SourceRequest): Hex {
  const shared = Object.entries(file.bridge.arguments).filter(
    ([name]) => bareName(name) !== "receiveLibrary",
  );
  const data = creationDataOf(must(loadDvnSourceArtifact(artifact)), {
    known: { sendLibrary },
    given: Object.fromEntries(shared),
  });
  if (data.ok) return data.value;
  throw refusal(
    file,
    data.error.map(({ name, message }) => ({ path: `arguments.${name}`, message })),
  );
}

/**
 * Deploys `QuorateDvnSource` on the source chain. Its address is saved before the transaction is
 * signed, so that a rerun can find the same nonce.
 * @returns null in a dry run
 */
async function create(
  file: BridgeFile,
  chains: BridgeChains,
  data: Hex,
  request: SourceRequest,
  out: Output,
): Promise<BridgeFile | null> {
  const { source } = file.bridge;
  await requireSendLibrary(file, chains, request.sendLibrary);
  insistOn(await checkFinalityDepth(file, chains, request.allowedMismatches), file, out);
  const privateKey = await loadKeyFile(request.payWith);
  const payer = { rpcUrls: request.sourceRpc, chainId: source.chainId, privateKey };
  const creator = new ContractCreator(payer, toolDependencies());
  const { costWei } = await creator.rehearse(data);
  const creation = await chooseCreation(file, creator);
  const address = withChecksum(addressOfCreation(creation));
  out.note(
    fields([
      ["contract", `QuorateDvnSource at ${address} on chain ${source.chainId}`],
      ["sendLibrary", withChecksum(request.sendLibrary)],
      ["arguments", JSON.stringify(file.bridge.arguments)],
    ]),
  );
  const balanceWei = await chains.source.balanceWei(creator.address, {});
  if (balanceWei < costWei) {
    const lack = `${withChecksum(creator.address)} has ${inCoins(balanceWei)} on chain ${source.chainId}, and the deployment may need ${inCoins(costWei)}: fund it`;
    if (!request.dryRun) throw new CliError(lack);
    out.warn(lack);
  }
  if (request.dryRun) {
    out.answer({ address: address.toLowerCase(), ...creation, costWei, isDryRun: true }, address);
    return null;
  }
  await offerToCancel("Deploy it?", "nothing was sent", out);
  const startBlock = source.startBlock || (await newestBlockNumber(chains.source));
  const saved = await saveBridgeFile(
    withGroups(file, { source: { ...sourceOf(file.tree), address, startBlock } }),
  );
  out.note(`deploying to chain ${source.chainId} and waiting for a block…`);
  await sendCreation(creator, creation, data);
  return saved;
}

/**
 * The payer's next nonce, or, if an earlier run saved an address, the nonce that yields that
 * address.
 */
async function chooseCreation(file: BridgeFile, creator: ContractCreator): Promise<Creation> {
  const { address } = file.bridge.source;
  const next = await creator.nextNonce();
  if (address === UNDEPLOYED) return { payer: creator.address, nonce: next };
  for (let nonce = next; nonce >= Math.max(0, next - NONCES_SEARCHED); nonce--) {
    const creation = { payer: creator.address, nonce };
    if (addressOfCreation(creation) !== address) continue;
    if ((await creator.stateOf(creation)) !== "void") return creation;
  }
  const message =
    "has no contract, and this key can't deploy one there. Use the key of the earlier run, or remove the address to deploy at a new one";
  throw refusal(file, [{ path: "source.address", message }]);
}

/**
 * Checks LayerZero's send library and its endpoint id. `QuorateDvnSource` accepts jobs only from
 * this library, and only if that id is the configured origin chain.
 */
async function requireSendLibrary(
  file: BridgeFile,
  { source }: BridgeChains,
  library: EvmAddress,
): Promise<void> {
  const { chainId } = file.bridge.source;
  const path = plannedPath(file);
  const application = addressOfWord(path.get("sender") ?? 0n);
  const endpoint = await findLayerZeroEndpoint(source, { library, application }, {});
  // The first value of LayerZero's MessageLibType is Send.
  const [type] = await callView(contractAt(source, library, {}), "messageLibType()");
  if (endpoint === null || type !== 0n)
    throw usageError(
      `--send-library ${withChecksum(library)} is not a send library of a LayerZero endpoint on chain ${chainId}, so the DVN would refuse every packet. Give the address that the endpoint's getSendLibrary returns`,
    );
  if (path.get("origin") === BigInt(endpoint.eid)) return;
  const message = `is ${path.get("origin")}, but LayerZero's endpoint id of chain ${chainId} is ${endpoint.eid}, so the DVN would refuse every packet`;
  throw refusal(file, [{ path: "arguments.path.origin", message }]);
}

async function requireSameArguments(
  file: BridgeFile,
  chains: BridgeChains,
  sendLibrary: EvmAddress,
): Promise<void> {
  const contract = contractAt(chains.source, file.bridge.source.address, {});
  const path = await readPath(contract);
  const expected = new Map<string, bigint | null>([
    ...plannedPath(file),
    ["sendLibrary", BigInt(sendLibrary)],
    ["confirmationsMax", integerOf(argumentNamed(file.bridge.arguments, "confirmationsMax"))],
  ]);
  for (const [name, value] of expected) {
    const found = path.get(name) ?? (await callView(contract, `${name}()`))[0] ?? null;
    if (found === value) continue;
    const message = `the ${name} of that contract is ${describeWord(found)}, not ${describeWord(value)}. To deploy another source half, remove the address`;
    throw refusal(file, [{ path: "source.address", message }]);
  }
}
