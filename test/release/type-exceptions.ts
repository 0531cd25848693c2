/**
 * The released types that have changed all the same, by the reason why that is accepted. A line
 * without a version holds for every release. A port's "can be made" must never stand here.
 */
export const TYPE_EXCEPTIONS: Readonly<Record<string, readonly string[]>> = {
  "A union has gained a case. Only a switch that must be exhaustive notices.": [
    "@quorate/api AlertName can be read",
    "@quorate/api Route can be read",
    "@quorate/api refuse can be used",
    "0.1.0 @quorate/consensus Effect can be read",
    "0.1.0 @quorate/consensus Event can be read",
    "0.1.0 @quorate/consensus Packet can be read",
    "0.1.0 @quorate/core ReputationEvent can be read",
    "0.1.0 @quorate/core Rules can be read",
    "0.1.0 @quorate/engine CastOutcome can be read",
    "0.1.0 @quorate/ports AuditRow can be read",
    "0.1.0 @quorate/store-postgres SchemaState can be read",
  ],

  "Quorate makes these values and hands them out, so they may gain members.": [
    "@quorate/api NodeClient can be made",
    "@quorate/engine OrderedNode can be made",
    "@quorate/observer Connections can be made",
    "@quorate/settings NodeSettings can be made",
    "@quorate/settings SubmitterSettings can be made",
    "@quorate/store-etcd EtcdTallyStore can be made",
    "@quorate/testkit MemoryOutcomeJournal can be made",
    "@quorate/testkit TallyClient can be made",
    "0.1.0 @quorate/chain-evm ChainLook can be made",
    "0.1.0 @quorate/engine RecorderHooks can be made",
    "0.1.0 @quorate/network-libp2p createGossip can be used",
    "0.2.0 @quorate/engine Order can be read",
  ],

  "`store.onHello` takes a peer's note, which only Quorate parses and which has gained fields.": [
    "0.1.0 @quorate/ordering TrusteesLog can be read",
  ],

  // No type can say that a member may be left out, and is always there. programs/ shows what compiles.
  "One release required a member that the other's implementations lack. It is optional.": [
    "0.1.0 @quorate/engine Recorder can be read",
    "0.2.0 @quorate/engine OrderingPorts can be read",
    "0.2.0 @quorate/engine Retirer can be made",
    "0.2.0 @quorate/ports Chain can be read",
    "0.2.0 @quorate/ports OutcomeJournal can be read",
    "0.2.0 @quorate/ports ReputationRow can be read",
    "0.2.0 @quorate/ports RetentionStore can be read",
    "0.2.0 @quorate/ports TallyFeed can be read",
    "0.2.0 @quorate/ports TallyMaintenance can be read",
  ],
};
