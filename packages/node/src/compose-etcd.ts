import { createAnchorReader } from "@quorate/chain-evm";
import { BATCHING, wireEtcd } from "@quorate/engine";
import { ledgerIds } from "@quorate/engine/internal";
import { spentIndexPathOf } from "@quorate/files/journals";
import { createLedgerDirectory, ledgerAt, writerCheck } from "@quorate/ledger-io";
import type { NodeSettings } from "@quorate/settings";
import { keepingEtcdSize, rotatingSecurityOf } from "@quorate/settings/internal";
import { createEtcdTallyStore } from "@quorate/store-etcd";
import type { ComposedOrder, OrderParts } from "./composed-order.ts";
import { createSpentIndex } from "./journals/spent-index.ts";

/**
 * Builds the parts for etcd mode, in which etcd orders the votes, and the submitter delivers
 * results and writes the ledger.
 */
export function composeEtcd(settings: NodeSettings, parts: OrderParts): ComposedOrder {
  const { clusterId, nodeId, etcd } = settings;
  const { clock, logger, metrics } = parts;
  const shared = { clock, logger, metrics };
  const security = rotatingSecurityOf(etcd, logger);
  const size = keepingEtcdSize(settings);
  const store = createEtcdTallyStore({ ...etcd, ...size, security, clusterId }, shared);
  const { token, tls } = parts.submitter;
  const remedy = "Put a token of that submitter with the role read into submitter.tokenFile";
  const sources = settings.ledger.sources.map((url) => ledgerAt(url, { token, tls, remedy }));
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
  const wireOrdering = wireEtcd(
    { store: wrapped.store, ledger, spent: { index, mark: store } },
    { ...BATCHING, ...settings.pipeline },
  );
  return {
    ports: { ...wrapped, wireOrdering },
    charterRepairs: wrapped.store,
    review: { listDecided: (page, options) => store.listDecided(page, options), etcd: store },
    ledgerIds: ledger && ledgerIds(ledger.files, sources),
    requestAborts: (txIds, options) => store.requestAborts(nodeId, txIds, options),
    ledgerOf: ({ witness }) =>
      ledger && { files: ledger.files, store, onDamage: (error) => witness?.noteDamage(error) },
    checkWriter: ledger && writerCheck(ledger.files, parts),
    folders: ledger ? { ledger: settings.ledger.directory } : {},
  };
}
