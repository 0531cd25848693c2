import { createNodeClient } from "@quorate/api";
import { SILENT } from "@quorate/core/ports";
import { lookAtChain } from "@quorate/evm";
import { ledgerAt } from "@quorate/ledger/io";
import { configureNode } from "@quorate/platform/settings/configure-node";
import { createTracing, systemClock } from "@quorate/platform/telemetry";
import { describeError } from "../../../packages/cli/src/shell/failure.ts";
import { problemsOfSubmitter } from "../../../packages/node/src/http/submitter-routes.ts";

// Makes one request with each outgoing HTTP client to each server in the arguments, and prints what the
// clients report. It is a process of its own, because Node reads its proxy settings when it starts.

const { AS_PROGRAM, KEY = "", TOKEN } = process.env;
if (AS_PROGRAM === "1") configureNode();

const clock = systemClock();
const reports = [];
for (const url of process.argv.slice(2)) {
  const [chain, ledger, api, submitter] = await Promise.all([
    lookAtChain({ url: `${url}/${KEY}`, timeoutMs: 20_000 }, { clock }).catch(describeError),
    ledgerAt(`${url}/ledger`).read("checkpoint").catch(describeError),
    Promise.try(() => createNodeClient({ url: `${url}/api`, token: TOKEN }).status()).catch(
      describeError,
    ),
    problemsOfSubmitter({ url: `${url}/submitter`, token: null }).then(([one]) => one.cause),
  ]);
  reports.push({ chain, ledger, api, submitter });
  if (process.env.WITH_TRACES !== "1") continue;
  const names = { serviceName: "test", instanceId: "test", clusterId: "test", version: "0" };
  const otlpUrl = `${url}/traces`;
  const tracing = createTracing({ ...names, otlpUrl, sampleRatio: 1, clock, logger: SILENT });
  await tracing.start();
  const span = { parent: null, startMs: 0, attributes: { "quorate.tx_id": "a" } };
  tracing.tracer.start("vote.receive", span).end(1);
  await tracing.shutdown();
}
process.stdout.write(JSON.stringify(reports), () => process.exit());
