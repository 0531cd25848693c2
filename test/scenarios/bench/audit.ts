import { execFile } from "node:child_process";
import { statSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { recordKeyOf } from "@quorate/core";
import { appCommand } from "@quorate/dev/apps";
import { verifyOnce } from "@quorate/engine";
import { recoverSigner } from "@quorate/evm";
import { type ClaimOf, LedgerCopy, sampleLedger } from "@quorate/ledger";
import { createLedgerDirectory } from "@quorate/ledger/io";
import { createVoteSigner, verifyEd25519 } from "@quorate/platform/crypto";
import { txIdOf } from "@quorate/testkit";
import { toEventSelector, toHex } from "viem";
import { serve } from "../../kit/serve.ts";
import type { Scenario } from "../lib/scenario.ts";

const RESIDENT_MIB_MAX = 300;
const IDS_PER_BLOCK = 100;
const BLOCKS_PER_ANSWER_MAX = 60;
const RECORDED = toEventSelector("Recorded(bytes32,uint64)");
const ADVANCED = toEventSelector("Advanced(uint64,bytes32)");
/** Preloaded into the auditor. Its `maxRSS` would begin at that of the process which started it. */
const REPORT_USAGE = `import { readFileSync } from "node:fs";
  process.on("exit", () => console.error(JSON.stringify({
    ...process.cpuUsage(), peakKiB: /VmHWM:\\s*(\\d+)/.exec(readFileSync("/proc/self/status"))[1] })))`;

const word = (number: number) => toHex(number, { size: 32 });

/** An endpoint with the events of the sample's contract. Anvil would take an hour to record as many. */
function serveEvents(shard: ClaimOf<"shard">, ids: number) {
  const logsOf = (block: number) => {
    const place = {
      address: shard.contract,
      blockNumber: toHex(block),
      transactionHash: word(block),
    };
    if (block === 0) return [{ ...place, topics: [ADVANCED, word(1)], data: shard.charter }];
    const first = (block - 1) * IDS_PER_BLOCK;
    return Array.from({ length: Math.min(IDS_PER_BLOCK, ids - first) }, (_, i) => ({
      ...place,
      topics: [RECORDED, recordKeyOf(shard.clusterId, txIdOf(`sample-${first + i}`))],
      data: word(first + i),
    }));
  };
  const number = toHex(Math.ceil(ids / IDS_PER_BLOCK));
  const head = { number, hash: word(0), timestamp: toHex(shard.timeMs / 1_000) };
  const answerTo = (method: string, filter: { fromBlock: string; toBlock: string }) => {
    if (method === "eth_chainId") return { result: toHex(shard.chainId) };
    if (method === "eth_getBlockByNumber") return { result: head };
    const from = Number(filter.fromBlock);
    const length = Number(filter.toBlock) - from + 1;
    if (length > BLOCKS_PER_ANSWER_MAX) return { error: { code: -32602, message: "wide range" } };
    return { result: Array.from({ length }, (_, i) => logsOf(from + i)).flat() };
  };
  return serve((body, response) => {
    const { id, method, params } = JSON.parse(body);
    response.end(JSON.stringify({ jsonrpc: "2.0", id, ...answerTo(method, params[0]) }));
  });
}

export const scenario: Scenario = {
  name: "audit",
  summary: `quorate audit on a generated ledger, in full with the chain's events and then resumed: under ${RESIDENT_MIB_MAX} MiB`,
  short: false,
  settings: { ids: 1_000_000, frameVotes: 128 },
  minutesMax: 30,
  play: async (context) => {
    const { ids = 0, frameVotes = 0 } = context.settings;
    const source = join(context.directory, "ledger");
    const copy = join(context.directory, "copy");
    const preload = `--import=data:text/javascript,${encodeURIComponent(REPORT_USAGE)}`;
    const command = [preload, ...appCommand("@quorate/cli"), "audit", source, "--json"];

    context.say(`generating a ledger of ${ids} ids`);
    const crypto = { verify: verifyOnce(verifyEd25519), recover: recoverSigner };
    const store = createLedgerDirectory(source);
    await sampleLedger(
      { transactions: ids, frameVotes, signerOf: createVoteSigner, store },
      crypto,
    );
    const { shard } = (await LedgerCopy.load(store, crypto)).fold.state;
    const endpoint = await serveEvents(shard, ids);
    context.atEnd(endpoint.stop);

    const problems: string[] = [];
    const detail: Record<string, unknown> = {};
    const runs = { full: ["--copy", copy, "--rpc", endpoint.url], resumed: ["--resume", copy] };
    for (const [name, flags] of Object.entries(runs)) {
      context.say(`the ${name} audit`);
      // It rejects unless the verdict is PASS.
      const { stdout, stderr } = await promisify(execFile)(
        process.execPath,
        [...command, "--charter", shard.charter, ...flags],
        {
          signal: context.signal,
        },
      );
      const { user, system, peakKiB } = JSON.parse(stderr.trim().split("\n").at(-1) ?? "");
      const peakMiB = Math.round(peakKiB / 1_024);
      detail[name] = { "CPU, s": ((user + system) / 1e6).toFixed(1), "peak, MiB": peakMiB };
      if (JSON.parse(stdout).ids !== ids) problems.push(`the ${name} audit miscounts: ${stdout}`);
      if (peakMiB >= RESIDENT_MIB_MAX) problems.push(`the ${name} audit took ${peakMiB} MiB`);
    }
    detail["index, bytes an id"] = Math.round(statSync(join(copy, "audit.sqlite")).size / ids);
    return { problems, detail };
  },
};
