import { SILENT } from "@quorate/core/ports";
import { expect, test } from "vitest";
import { runObserver } from "../../../packages/bridge/src/observer/run-observer.ts";
import { runRelay } from "../../../packages/bridge/src/relay/run-relay.ts";
import { composeSubmitter } from "../../../packages/etcd-mode/src/submitter-program/compose.ts";
import { composeNode } from "../../../packages/node/src/compose.ts";
import { loadSettings } from "../../../packages/platform/src/settings/load-settings.ts";
import { observerSchema } from "../../../packages/platform/src/settings/observer/schema.ts";
import { relaySchema } from "../../../packages/platform/src/settings/relay/schema.ts";
import { nodeSchema, submitterSchema } from "../../../packages/platform/src/settings/schemas.ts";
import {
  ADDRESS,
  fileOf,
  KEYLESS,
  NODE,
} from "../../../packages/platform/src/settings/testing/fixtures.ts";

// No key or token file exists, so even a process without the check would end before it dials.

const rpcUrls = ["http://127.0.0.1:1"];
const source = { rpcUrls, chainId: 1, address: ADDRESS, event: "A()", startBlock: 5 };
const destination = { chainId: 2, consumer: ADDRESS };
const options = { logger: SILENT, signal: AbortSignal.abort() };

test.each([
  ["node", "chain", nodeSchema, NODE, (settings) => composeNode(settings, "0", "")],
  [
    "submitter",
    "chain",
    submitterSchema,
    { ...KEYLESS, keyFile: "submitter.key" },
    (settings) => composeSubmitter(settings, "0", import.meta.filename),
  ],
  [
    "observer",
    "source",
    observerSchema,
    { source, destination },
    (settings) => runObserver(settings, options),
  ],
  [
    "relay",
    "destination",
    relaySchema,
    { source, destination, payerKeyFile: "relay.key" },
    (settings) => runRelay(settings, options),
  ],
])(
  "the %s does not start if it would expose a key",
  async (_name, group, schema, config, start) => {
    const set = [`${group}.rpcUrls=http://far.invalid/key`];
    const { value } = loadSettings({ schema, file: fileOf(config), env: {}, set });
    await expect(Promise.try(start, value)).rejects.toThrow(
      `${group}.rpcUrls: the endpoint's key would cross the network to far.invalid in plain text`,
    );
  },
);
