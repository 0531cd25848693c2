import type { ContractCreator, Creation } from "@quorate/bridge/chain";
import { ChainError } from "@quorate/core/ports";
import { toolDependencies } from "@quorate/founding";
import { CliError } from "../../shell/failure.ts";

/** The number of the payer's recent nonces that are searched for an earlier deployment. */
export const NONCES_SEARCHED = 32;

/** Sends the deployment, and resolves once the endpoints agree that the contract exists. */
export async function sendCreation(
  creator: ContractCreator,
  creation: Creation,
  data: `0x${string}`,
): Promise<void> {
  const repeat = `Repeat this command with the same key: it deploys nothing twice`;
  const failure = await creator.send(data, creation.nonce).then(
    () => null,
    (error: unknown) => (error instanceof ChainError ? error : Promise.reject(error)),
  );
  const { clock } = toolDependencies();
  // Check once even after a failure, because an earlier run's transaction may have deployed the
  // contract with this nonce.
  for (let looks = failure === null ? 30 : 1; looks > 0; looks--) {
    if ((await creator.stateOf(creation).catch(() => null)) === "deployed") return;
    await clock.sleep(1_000, {});
  }
  throw new CliError(
    `${failure?.message ?? "the endpoints do not show the contract yet"}. ${repeat}`,
    { cause: failure },
  );
}
