import { ledgerIds } from "@quorate/engine";
import { createEtcdTallyStore } from "@quorate/etcd-mode/etcd-store";
import { BATCHING, wireEtcd } from "@quorate/etcd-mode/ordering";
import { createAnchorReader } from "@quorate/evm";
import { createLedgerDirectory, ledgerAt, writerCheck } from "@quorate/ledger/io";
import { createSpentIndex, spentIndexPathOf } from "@quorate/platform/journals";
import { keepingEtcdSize, type NodeSettings, rotatingSecurityOf } from "@quorate/platform/settings";
import type { ComposedOrder, OrderParts } from "./composed-order.ts";
import { ledgerAccessOf } from "./submitter-link.ts";

/**
 * Builds the parts for etcd mode, in which etcd orders the votes, and the submitter delivers
 * results and writes the ledger.
 */
export function composeEtcd(settings: NodeSettings, parts: OrderParts): ComposedOrder {
  const { clusterId, etcd } = settings;
  const { clock, logger, metrics } = parts;
  const shared = { clock, logger, metrics };
  const security = rotatingSecurityOf(etcd, logger);
  const size = keepingEtcdSize(settings);
  const store = createEtcdTallyStore({ ...etcd, ...size, security, clusterId }, shared);
  const access = ledgerAccessOf(parts.submitter);
  const sources = settings.ledger.sources.map((url) =>
    ledgerAt(url, { ...access, wantsPacks: true }),
  );
  const ledger =
    sources.length === 0
      ? undefined
      : {
          files: createLedgerDirectory(settings.ledger.directory),
          sources,
          exchange: store,
          anchors: createAnchorReader(settings.chain, shared),
        };
  const index = createSpentIndex(spentIndexPathOf(settings.journalFile), {
    cluster: settings.charter,
  });
  const own = { store, accusations: parts.accusations };
  const wrapped = parts.wrap?.(own) ?? own;
  const mode = wireEtcd(
    { store: wrapped.store, ledger, spent: { index, mark: store }, link: parts.gossip.link },
    { ...BATCHING, ...settings.pipeline },
  );
  return {
    mode,
    ports: wrapped,
    charterRepairs: wrapped.store,
    ledgerIds: ledger && ledgerIds(ledger.files, sources),
    ledger: ledger && {
      files: ledger.files,
      store,
      onDamage: (error) => mode.noteLedgerDamage(error),
    },
    checkWriter: ledger && writerCheck(ledger.files, parts),
    folders: ledger ? { ledger: settings.ledger.directory } : {},
  };
}
