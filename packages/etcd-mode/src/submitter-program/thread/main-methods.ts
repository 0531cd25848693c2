import { assert } from "@quorate/core";
import type { AnchorReader, Chain, Logger, SendAnchor } from "@quorate/core/ports";
import { errorOf, type Problems } from "@quorate/core/runtime";
import type { TrustedCharters } from "@quorate/engine";
import type { MainMethods } from "./protocol.ts";
import { unpackThrown } from "./thrown.ts";

export interface AnchorPorts {
  readonly anchors: AnchorReader;
  readonly sendAnchor: SendAnchor | null;
}

export interface MainPorts {
  readonly logger: Logger;
  readonly problems: Problems;
  readonly onFatal: (error: unknown) => void;
  readonly charters: TrustedCharters;
  readonly chain: Chain;
  /** Undefined if no ledger is written. */
  readonly anchoring: AnchorPorts | undefined;
}

/** Answers the history thread's calls from the main thread's ports. */
export function mainMethods(ports: MainPorts): MainMethods {
  const { logger, problems, onFatal, charters, chain, anchoring } = ports;
  return {
    log: ({ level, message, fields }) => logger[level](message, fields),
    noteTask: ({ task, thrown, isAdvisory, need }) => {
      const error = thrown && errorOf(unpackThrown(thrown));
      if (isAdvisory) problems.advise(task, error);
      else problems.noteTask(task, error, need);
    },
    fatal: (thrown) => onFatal(unpackThrown(thrown)),
    charters: async (read, options) => {
      const config = await charters[read](options);
      const epochs = [...config.sets.keys()];
      return { config, closedAt: new Map(epochs.map((one) => [one, charters.closedAt(one)])) };
    },
    finalizedHead: ({ mode, agreed }, { signal }) => chain.finalizedHead(mode, { agreed, signal }),
    blockAt: ({ number, agreed }, { signal }) => chain.blockAt(number, { agreed, signal }),
    recordsOf: ({ txIds, at, agreed }, { signal }) =>
      chain.recordsOf(txIds, at, { agreed, signal }),
    receipt: ({ hash, agreed }, { signal }) => chain.receipt(hash, { agreed, signal }),
    anchored: (_, options) => {
      assert(anchoring !== undefined, "only the ledger's writer reads anchors");
      return anchoring.anchors.anchored(options);
    },
    sendAnchor: (anchor, options) => {
      const send = anchoring?.sendAnchor ?? null;
      assert(send !== null, "only a submitter with an anchor key sends anchors");
      return send(anchor, options);
    },
  };
}
