import { createHash } from "node:crypto";
import { type EvmAddress, hostOf } from "@quorate/core";
import { contractEventsAt, precharterRecorderAt } from "@quorate/evm";
import { toolDependencies } from "@quorate/founding";
import { MigrationError } from "../errors.ts";
import type { OldId } from "../list/format.ts";
import { Sample } from "../sample.ts";
import type { Cells, History } from "./history.ts";
import type { CollectedIds } from "./ids.ts";
import { BATCH_ROWS, type Progress } from "./servers.ts";

/**
 * Making this address the old contract's submitter stops it from recording further results, since
 * no key is known for the address. The contract would reject the zero address.
 */
const NO_SUBMITTER = "0x000000000000000000000000000000000000dead";
/**
 * How many keys are looked up in one contract call. This keeps each call far below the endpoints'
 * gas limits.
 */
const KEYS_PER_CALL = 200;

/** When a block counts as final: a JSON-RPC block tag, or a number of confirmations. */
export type Finality = "finalized" | "safe" | number;

export interface OldContract {
  readonly rpcUrls: readonly string[];
  readonly chainId: number;
  readonly contractAddress: EvmAddress;
  readonly fromBlock: number;
  /** The last block to read. Defaults to each endpoint's newest block. */
  readonly toBlock?: number | undefined;
}

/** Copies the contract's records. Every endpoint must report the same ones, since one may omit logs. */
export async function copyContract(
  history: History,
  contract: OldContract,
  say: Progress,
): Promise<void> {
  let agreed: string | null = null;
  for (const rpcUrl of contract.rpcUrls) {
    say(`reading the old contract ${contract.contractAddress} at ${hostOf(rpcUrl)}`);
    const digest = createHash("sha256");
    await reading(rpcUrl, async () => {
      for await (const rows of recordsAt(rpcUrl, contract, say)) {
        digest.update(JSON.stringify(rows));
        if (agreed === null) history.insert("contract_record", rows);
      }
    });
    const found = digest.digest("hex");
    if (agreed !== null && agreed !== found)
      throw new MigrationError(
        `${hostOf(rpcUrl)} reports different records of the old contract than the first endpoint: wait until its last transaction is final, or name endpoints that keep all logs with --rpc`,
      );
    agreed = found;
  }
}

async function* recordsAt(
  rpcUrl: string,
  contract: OldContract,
  say: Progress,
): AsyncGenerator<readonly Cells[]> {
  const events = contractEventsAt(
    { rpcUrl, fromBlock: BigInt(contract.fromBlock) },
    toolDependencies(),
  );
  const head = await events.look();
  if (head.chainId !== contract.chainId)
    throw new Error(`the endpoint serves chain ${head.chainId}, not ${contract.chainId}`);
  const toBlock = BigInt(contract.toBlock ?? head.block);
  const rows: Cells[] = [];
  for await (const event of events.read(contract.contractAddress, toBlock)) {
    if (event.kind !== "recorded") continue;
    rows.push([event.key, String(event.value), String(event.block), event.txHash]);
    if (rows.length < BATCH_ROWS) continue;
    say(`  block ${event.block} of ${toBlock}`);
    yield rows.splice(0);
  }
  yield rows;
}

/**
 * Compares the copied logs with the contract's state, because the list of old ids can never be corrected.
 * @returns warnings
 * @throws MigrationError if a record is not final, or an endpoint omitted one
 */
export async function checkContract(
  history: History,
  ids: CollectedIds,
  contract: OldContract & { readonly finality: Finality },
): Promise<readonly string[]> {
  const [[newest] = []] = history.select("max(CAST(block_number AS INTEGER))", "contract_record");
  const warnings = new Set<string>();
  for (const rpcUrl of contract.rpcUrls)
    await reading(rpcUrl, async () => {
      const recorder = precharterRecorderAt({ ...contract, rpcUrl }, toolDependencies());
      const submitter = await recorder.submitter();
      if (submitter !== NO_SUBMITTER)
        warnings.add(
          `the old contract is not closed, so ${submitter} can still record any id: its owner should call setSubmitter(${NO_SUBMITTER})`,
        );
      if (newest && BigInt(newest) > (await recorder.finalBlock(contract.finality)))
        throw new MigrationError(
          `the old contract's record in block ${newest} is not final at ${hostOf(rpcUrl)}: wait, and run this again`,
        );
      for (const batch of unrecordedIn(ids)) {
        const blocks = await recorder.blocksOf(batch.map(({ key }) => key));
        for (const [i, block] of blocks.entries())
          if (block !== null && block <= (contract.toBlock ?? block))
            throw new MigrationError(
              `the old contract holds ${batch[i]?.txId ?? batch[i]?.key} since block ${block}, but the logs of ${hostOf(rpcUrl)} from block ${contract.fromBlock} on lack it: ${LOG_REMEDY}`,
            );
      }
    });
  const contradicted = new Sample();
  for (const id of ids.contradicted()) contradicted.add(id);
  return [
    ...warnings,
    ...contradicted.describe(
      "the old contract's records contradict the trustees' decisions, so its key was misused or it is the wrong contract",
    ),
  ];
}

function* unrecordedIn(ids: CollectedIds): Generator<readonly OldId[]> {
  const batch: OldId[] = [];
  for (const id of ids.all()) {
    if (id.state !== "RECORDED") batch.push(id);
    if (batch.length === KEYS_PER_CALL) yield batch.splice(0);
  }
  if (batch.length > 0) yield batch;
}

const LOG_REMEDY =
  "name endpoints that keep all logs with --rpc, and check the first block (chain.deployedAtBlock, or --from-block)";

/** Runs `task`, and wraps any error but a MigrationError in one that names the endpoint's host. */
async function reading(rpcUrl: string, task: () => Promise<void>): Promise<void> {
  try {
    await task();
  } catch (cause) {
    if (cause instanceof MigrationError) throw cause;
    const why = cause instanceof Error ? cause.message : String(cause);
    const message = `the old contract can't be read at ${hostOf(rpcUrl)} (${why}): ${LOG_REMEDY}`;
    throw new MigrationError(message, { cause });
  }
}
