// Compares an adapter with its bridge's contracts, and with its counterpart on the other chain.

import { callView, contractAt, findLayerZeroEndpoint, readWord } from "@quorate/bridge/chain";
import type { AgreedChain } from "@quorate/evm";
import { type DoctorCheck, verdicts } from "../../../doctor/check.ts";
import { describeWord, readPath } from "../adapter-path.ts";
import { type Consumer, contractAddressOf, readSetting } from "./consumer.ts";

type Path = ReadonlyMap<string, bigint>;

/** Two values that must be equal. Null stands for a value that could not be read. */
interface Pair {
  readonly key: string;
  readonly own: bigint | null;
  /** Names the counterpart's value in a sentence. */
  readonly label: string;
  readonly other: bigint | null;
}

const NEVER_ATTESTED = "the adapter would attest no message of the application";
const NEVER_PAID = "a transfer would take the sender's tokens and never arrive";
/** `MessageLibType.Send`, the first value of LayerZero's enum. */
const SEND_ONLY = 0n;

function comparePair({ key, own, label, other }: Pair, consequence: string): DoctorCheck {
  const { ok, fail, skip } = verdicts(key);
  if (own === null) return skip(`it is unknown, and must equal ${label}`);
  if (other === null) return skip(`${label} is not available`);
  if (own === other) return ok(`${describeWord(own)} is ${label}`);
  return fail(`is ${describeWord(own)}, but ${label} is ${describeWord(other)}, so ${consequence}`);
}

function compareMember(
  path: Path,
  member: string,
  label: string,
  other: bigint | null,
): DoctorCheck {
  const own = path.get(member) ?? null;
  return comparePair({ key: `arguments.path.${member}`, own, label, other }, NEVER_ATTESTED);
}

/**
 * Calls a view function of the contract whose address is `word`. Null if the address is unknown, or
 * the contract lacks the function.
 */
async function viewAt(
  chain: AgreedChain,
  word: bigint | null | undefined,
  signature: string,
  args: readonly bigint[] = [],
): Promise<bigint | null> {
  const address = contractAddressOf(word ?? null);
  if (address === null) return null;
  const [answer = null] = await callView(contractAt(chain, address, {}), signature, args);
  return answer;
}

/**
 * Checks that the application's contracts on both chains name each other. Until they are linked
 * they return zero, which is reported as not checked.
 */
async function comparePeers(
  { chains }: Consumer,
  path: Path,
  view: "routers" | "peers",
): Promise<readonly DoctorCheck[]> {
  const sides = [
    { chain: chains.destination, asked: "recipient", remote: "origin", peer: "sender" },
    { chain: chains.source, asked: "sender", remote: "destination", peer: "recipient" },
  ];
  const checks: DoctorCheck[] = [];
  for (const { chain, asked, remote, peer } of sides) {
    const id = BigInt.asUintN(32, path.get(remote) ?? 0n);
    const found = await viewAt(chain, path.get(asked), `${view}(uint32)`, [id]);
    const label = `the ${asked}'s ${view}(${id})`;
    checks.push(compareMember(path, peer, label, found === 0n ? null : found));
  }
  return checks;
}

export async function compareHyperlane(
  consumer: Consumer,
  path: Path,
): Promise<readonly DoctorCheck[]> {
  const { chains, source } = consumer;
  const origin = await readWord(source, "localDomain");
  const receiving = await viewAt(chains.destination, path.get("recipient"), "mailbox()");
  const destination = await viewAt(chains.destination, receiving, "localDomain()");
  const mailbox: Pair = {
    key: "source.address",
    own: BigInt(source.address),
    label: "the sender's mailbox()",
    other: await viewAt(chains.source, path.get("sender"), "mailbox()"),
  };
  return [
    comparePair(mailbox, NEVER_ATTESTED),
    compareMember(path, "origin", "the domain of the source's Mailbox", origin),
    compareMember(path, "destination", "the domain of the recipient's Mailbox", destination),
    ...(await comparePeers(consumer, path, "routers")),
  ];
}

export async function compareLayerZero(
  consumer: Consumer,
  path: Path,
): Promise<readonly DoctorCheck[]> {
  const { chains, source } = consumer;
  const sourcePath = await readPath(source);
  const sendLibrary = await readWord(source, "sendLibrary");
  const receiveLibrary = await readSetting(consumer, "receiveLibrary");
  const origin = await readEndpointId(chains.source, sendLibrary, path.get("sender"));
  const destination = await readEndpointId(
    chains.destination,
    receiveLibrary,
    path.get("recipient"),
  );
  return [
    ...Array.from(path.keys(), (member) =>
      compareMember(path, member, `the source half's ${member}`, sourcePath.get(member) ?? null),
    ),
    await compareConfirmations(consumer),
    compareMember(path, "origin", "the send library's endpoint id", origin),
    compareMember(path, "destination", "the receive library's endpoint id", destination),
    await checkReceiveLibrary(chains.destination, receiveLibrary),
    ...(await comparePeers(consumer, path, "peers")),
  ];
}

async function readEndpointId(
  chain: AgreedChain,
  libraryWord: bigint | null,
  applicationWord: bigint | undefined,
): Promise<bigint | null> {
  const library = contractAddressOf(libraryWord);
  const application = contractAddressOf(applicationWord ?? null);
  if (library === null || application === null) return null;
  const endpoint = await findLayerZeroEndpoint(chain, { library, application }, {});
  return endpoint === null ? null : BigInt(endpoint.eid);
}

async function checkReceiveLibrary(
  chain: AgreedChain,
  library: bigint | null,
): Promise<DoctorCheck> {
  const { ok, fail, skip } = verdicts("arguments.receiveLibrary");
  const type = await viewAt(chain, library, "messageLibType()");
  if (type === null) return skip("its messageLibType() is not available");
  if (type !== SEND_ONLY) return ok("it is a receive library");
  return fail(
    `${describeWord(library)} is a send library, so ${NEVER_ATTESTED}`,
    "give the address that the endpoint's getReceiveLibrary returns",
  );
}

async function compareConfirmations(consumer: Consumer): Promise<DoctorCheck> {
  const key = "arguments.confirmationsMax";
  const label = "the source half's confirmationsMax";
  const own = await readSetting(consumer, "confirmationsMax");
  const other = await readWord(consumer.source, "confirmationsMax");
  // The source-chain contract may allow fewer confirmations than the adapter. That is safe, because
  // a packet that the source refuses is never sent.
  if (own !== null && other !== null && own > other)
    return verdicts(key).ok(`${own} covers ${label}, which is ${other}`);
  return comparePair(
    { key, own, label, other },
    "a packet that asks for more would be sent but never attested, and would block the channel",
  );
}

/**
 * Compares a gateway with its source, which is the gateway of the reverse direction. Empty if the
 * consumer is not a gateway.
 */
export async function compareGateways(consumer: Consumer): Promise<readonly DoctorCheck[]> {
  const { file, address, source } = consumer;
  const remoteBridge = await readSetting(consumer, "remoteBridge");
  if (remoteBridge === null) return [];
  const compare = async (key: string, own: bigint | null, view: string): Promise<DoctorCheck> => {
    const other = await readWord(source, view);
    return comparePair({ key, own, label: `the other gateway's ${view}`, other }, NEVER_PAID);
  };
  return [
    await compare("arguments.remoteBridge", remoteBridge, "bridge"),
    await compare("arguments.bridge", await readSetting(consumer, "bridge"), "remoteBridge"),
    await compare("destination.chainId", BigInt(file.bridge.destination.chainId), "sourceChainId"),
    await compare("deployment.address", address === null ? null : BigInt(address), "source"),
  ];
}
