// What `trustee join` verifies before it writes anything.

import { type Bytes32, hostOf, type PeerId, peerIdOf } from "@quorate/core";
import { ChainError, type Clock, SILENT } from "@quorate/core/ports";
import { createEvmChain, lookAtChain, recorderAddressOf } from "@quorate/evm";
import {
  type ClusterFile,
  type ClusterMember,
  clusterFingerprint,
  loadClusterFile,
} from "@quorate/platform/files/cluster-file";
import type { NodeSettings } from "@quorate/platform/settings";
import { probe } from "../../doctor/check.ts";
import { RPC_TIMEOUT_MS } from "../../doctor/submitter-look.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { CliError } from "../../shell/failure.ts";

export const refusal = (cause: string): CliError => new CliError(`nothing was written: ${cause}`);

/** @throws CliError unless the file is readable and has this fingerprint */
export function readTrustedFile(path: string, fingerprint: Bytes32): ClusterFile {
  const file = loadClusterFile(path);
  if (!file.ok) throw refusal(file.error);
  if (clusterFingerprint(file.value) === fingerprint) return file.value;
  if (file.value.charter.fingerprint === fingerprint)
    throw refusal(
      `--fingerprint is that of the first charter, which does not cover the whole file. Ask the operator for the fingerprint of ${path}`,
    );
  // The file's own fingerprint is not shown, because copying it would defeat the comparison.
  throw refusal(
    `${path} has another fingerprint than ${fingerprint}. It was changed on its way, or the operator has written a newer file. Ask for both again, and get the fingerprint by another channel than the file`,
  );
}

/** @throws CliError unless the file lists this node key, and its first charter agrees with that */
export function findMember(file: ClusterFile, path: string, peerId: PeerId): ClusterMember {
  const member = file.members.find(({ publicKey }) => peerIdOf(publicKey) === peerId);
  if (member === undefined) {
    const names = file.members.map(({ nodeId }) => nodeId).join(", ");
    throw refusal(
      `${path} does not list this trustee's node key ${peerId}. It has keys of ${names}. Check --dir, or send your card.json to the operator, who adds it: ${COMMAND} cluster admit DIR card.json`,
    );
  }
  const founder = file.charter.byPeerId.get(peerId);
  if (founder !== undefined && founder.nodeId !== member.nodeId)
    throw refusal(
      `${path} calls this node key ${member.nodeId}, but its charter calls it ${founder.nodeId}`,
    );
  return member;
}

/**
 * Verifies through the trustee's own endpoints that the file's contract began with its charter. An
 * endpoint that is down is left to `doctor`, as long as another one answers.
 * @throws CliError
 */
export async function verifyContract(
  { charter }: ClusterFile,
  { chain: place, clusterId }: NodeSettings,
  clock: Clock,
): Promise<void> {
  const { contractAddress, factoryAddress, chainId } = place;
  const expected = recorderAddressOf(charter, factoryAddress);
  if (expected !== contractAddress)
    throw refusal(
      `the file names the contract ${contractAddress}, but the contract of its charter is ${expected}`,
    );
  const answering = await answeringEndpoints(place.rpcUrls, chainId, clock);
  const chain = createEvmChain(
    { ...place, rpcUrls: answering, clusterId },
    { clock, logger: SILENT },
  );
  const held = await probe((signal) =>
    chain.charterAt(charter.epoch, "latest", { signal }).catch((error: unknown) => {
      if (error instanceof ChainError && error.code === "NO_CONTRACT") return null;
      throw error;
    }),
  );
  await chain.stop();
  if (!held.ok) throw refusal(`the contract ${contractAddress} can't be read: ${held.problem}`);
  if (held.value === null)
    throw refusal(
      `chain ${chainId} has no contract at ${contractAddress}. Repeat this once the operator has deployed it, and your endpoints have that block`,
    );
  if (held.value !== charter.fingerprint)
    throw refusal(`the contract ${contractAddress} did not begin with the file's charter`);
}

/** @throws CliError if an endpoint is on another chain, or if none answers */
export async function answeringEndpoints(
  rpcUrls: readonly string[],
  chainId: number,
  clock: Clock,
): Promise<readonly string[]> {
  const looks = await Promise.all(
    rpcUrls.map(async (url) => ({
      url,
      look: await probe((signal) =>
        lookAtChain({ url, timeoutMs: RPC_TIMEOUT_MS }, { clock }, { signal }),
      ),
    })),
  );
  for (const { url, look } of looks)
    if (look.ok && look.value.chainId !== chainId)
      throw refusal(
        `the cluster is on chain ${chainId}, but the endpoint ${hostOf(url)} is on chain ${look.value.chainId}. Give --rpc endpoints of the cluster's chain, or check that this is the right cluster`,
      );
  const answering = looks.filter(({ look }) => look.ok).map(({ url }) => url);
  if (answering.length === 0) {
    const problems = looks.flatMap(({ look }) => (look.ok ? [] : look.problem));
    throw refusal(`no endpoint answers, so the contract can't be checked: ${problems.join("; ")}`);
  }
  return answering;
}
