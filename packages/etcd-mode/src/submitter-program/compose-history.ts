// History's components, built from the settings.

import { randomUUID } from "node:crypto";
import { DEFAULT_RETENTION } from "@quorate/core";
import type { Chain, Clock, Logger } from "@quorate/core/ports";
import { ledgerAt, signAsWriter } from "@quorate/ledger/io";
import { createVoteSigner, verifyEd25519 } from "@quorate/platform/crypto";
import type { SubmitterSettings } from "@quorate/platform/settings";
import { createLedgerDatabase } from "../postgres-store/ledger-store.ts";
import { createRetentionStore } from "../postgres-store/retention-store.ts";
import {
  type CollectorDependencies,
  GarbageCollector,
} from "../submitter/history/garbage-collector.ts";
import { Retirer } from "../submitter/history/retirer.ts";
import type { LedgerSetup } from "../submitter/history-service.ts";
import type { Stores } from "./compose-stores.ts";
import type { AnchorPorts } from "./thread/main-methods.ts";

/** How often etcd's size and alarms are polled, in ms. */
const STORAGE_WATCH_INTERVAL_MS = 15_000;

interface OwnStores {
  readonly store: Stores["store"];
  readonly pool: Stores["pool"];
}

interface RetirerPorts extends OwnStores {
  readonly charters: CollectorDependencies["charters"];
  readonly chain: Pick<Chain, "finalizedHead" | "recordsOf">;
  readonly logger: Logger;
}

interface CollectorPorts extends Omit<CollectorDependencies, "retention" | "verify" | "random"> {
  readonly pool: Stores["pool"];
}

export const retentionOf = (settings: SubmitterSettings) => ({
  ...DEFAULT_RETENTION,
  ...settings.retention,
});

export function composeRetirer(settings: SubmitterSettings, ports: RetirerPorts): Retirer {
  const retention = createRetentionStore(ports.pool);
  return new Retirer({ finality: settings.chain.finality }, { ...ports, retention });
}

export function composeCollector(
  settings: SubmitterSettings,
  candidate: string,
  ports: CollectorPorts,
): GarbageCollector {
  return new GarbageCollector(
    {
      retention: retentionOf(settings),
      candidate,
      leaseTtlSeconds: settings.leaseTtlSeconds,
      watchIntervalMs: STORAGE_WATCH_INTERVAL_MS,
    },
    {
      ...ports,
      retention: createRetentionStore(ports.pool),
      verify: verifyEd25519,
      random: { next: Math.random },
    },
  );
}

/** The options and ports of the ledger's writer. */
export function composeLedger(
  { ledger }: SubmitterSettings,
  seed: Uint8Array,
  anchoring: AnchorPorts,
  { store, pool, clock }: OwnStores & { readonly clock: Clock },
): LedgerSetup {
  const logSigner = createVoteSigner(seed);
  const sign = signAsWriter(logSigner, clock);
  return {
    anchorMs: ledger.anchorMs,
    rollCall: randomUUID(),
    files: createLedgerDatabase(pool),
    sources: ledger.sources.map((url) => ledgerAt(url, { sign })),
    exchange: store,
    past: store,
    logSigner,
    ...anchoring,
  };
}
