// The advice for operators. Checks and problems name it by an alert or by a code.

/**
 * The remedy for each alert. The description of the Prometheus rule with the same name ends with
 * the same text.
 */
export const REMEDIES = {
  AdapterMisconfigured:
    "Tell the application's owner. The details are shown by: quorate doctor --config observer.json",
  ApprovalsMissing:
    "Rule out a forged hold with quorate guard check. Then ask the named guardians to run: quorate doctor --config observer.json",
  CertificateExpiring:
    "Renew it, and copy it to the process with its key. No restart is needed. The runbook CertificateExpiring has the steps.",
  ChainEndpointDown: "Start the endpoint, or add another. Decided results wait.",
  ClockSkew: "Check the time service on both machines.",
  DangerousGuardChange:
    "Call the guard's owner now. If it did not announce this call, its keys are stolen, and all funds are at risk once the call is ready.",
  DepositsOverdue:
    "Find each one on the web page, and ask quorate deposit TXHASH for its next step. A displaced deposit is a sign of theft: call the consumer's owner. If none is listed, read the observer's /ready.",
  DepositsUnpaid:
    "First make sure that none was paid by hand, because a relay would pay it again. Then start a relay, or check it with quorate doctor --config relay.json. Any funded account can pay a deposit: quorate relay TXHASH",
  DepositsUntracked:
    "Unpaid deposits could go unseen. Fix the cause, which quorate status and the observer's log name.",
  DiskNearlyFull: "Free some space. Never delete a journal.",
  DocumentsUnavailable:
    "See: quorate documents list. If the store is full, raise documents.bytesMax or delete old documents. The node fetches missing files from its peers. Votes go on meanwhile.",
  EtcdClusterUnhealthy: "Start or reconnect a majority of etcd's members.",
  FinalityLost:
    "Pause the programs that act on results. Then have the lost results delivered again, as the runbook says.",
  GuardChangeAnnounced:
    "Ask the guard's owner whether it meant this call. If not, its keys are stolen, and it must revoke the call.",
  GuardLowBalance: "Fund the guard, unless its holds are forged. See: quorate guard status",
  GuardPaused:
    "Ask why the guard was paused. Its owner must rule out a theft before it resumes. See: quorate guard status",
  JournalStale:
    "Leave only one process with these keys running. If one of two directories has signed nothing since it was copied, delete it, and keep the other. Otherwise stop the node, and replace its keys. Never copy one set of journals over another. The runbook JournalStale has the details.",
  LedgerDegraded:
    "Ask each trustee that it names: quorate status --node URL. The ledger holds up no vote or result.",
  LogDiverged: "Keep its folder of blocks as evidence, and let it rejoin without it.",
  NetworkPartitionSuspected: "Start the other nodes, or open their gossip ports.",
  NodeBehind: "Check its CPU, and its connection to etcd or to the other trustees.",
  NodeOverloaded: "Send fewer votes, or give the nodes more CPU.",
  OutcomeFeedStalled: "Fix the cause. The feed then continues, and omits nothing.",
  OutcomeForged:
    "Treat it as a theft of keys: pause the consumers, and call the other trustees. Make sure that the id was not also paid under a new one.",
  PaymentRefuted:
    "Treat the keys of t trustees as stolen. Make sure that the guard is paused, and call its owner. See: quorate guard check",
  PaymentsReverting:
    "Check whether the token is paused, or has blocked the guard, and whether the guard has funds. If a new small deposit is paid, only those recipients are at fault. See: quorate deposit TXHASH",
  PostgreSQLDown: "Start PostgreSQL. Decided results wait in etcd.",
  PreVotesFaulty:
    "Ask that trustee's operator to check its backend and its node. If the fault goes on, propose a charter without the trustee.",
  ProcessUnhealthy: "Start it. If it runs, check its machine: quorate doctor --config FILE",
  QuestionDisputed:
    "See who has which value: quorate status NAME. If yours is wrong, correct it: quorate ask NAME VALUE --replace. If it is right, and the dissenter does not correct its own: quorate questions confirm NAME",
  QuestionExpired:
    "See who has a value: quorate status NAME. To resume the question, ask it again. To give it up: quorate questions withdraw NAME. Do not ask again under another name.",
  QuestionOverruled:
    "Find out which value is right: quorate status NAME. If the result is wrong, pause the consumers, and call the other trustees. Otherwise fix your backend, and correct its value: quorate ask NAME VALUE --replace",
  QuestionRecordedTwice:
    "Treat it as a theft of keys: pause the consumers, and call the other trustees. Make sure that no consumer has acted on both records.",
  QuestionWaiting:
    "See what each waits for: quorate status NAME. Ask the trustees that it names to check their backends and nodes. Do not ask again under another name.",
  QuorumAtRisk: "Bring back the trustees that are offline, absent or banned.",
  QuorumLost: "Bring back the trustees that are offline, absent or banned.",
  RecordsUnjudged: "Remove the cause, or look into the records: quorate records list",
  StoreTampered: "Read the logs of a node and of the submitter. They say what was found.",
  SubmissionsQuarantined: "See why: quorate submissions list --state QUARANTINED",
  SubmissionsStuck: "Start or unfreeze the submitter, or check it: quorate doctor --config FILE",
  SubmitterLowBalance: "Fund the account. Decided results wait.",
  TokenFileUnusable:
    "Repair the file, or its mode. It is read again without a restart. To remove a token, use: quorate token revoke NAME",
  TransactionAborted:
    "See the votes: quorate tx ID. Retry a plain id under a new one only once the abort is final. Never ask a question again under another name. The cluster needs no repair, and this warning ends without action.",
  TransactionTimedOut: "See who has not voted: quorate tx ID",
  TrusteeAbsent: "Ask its operator to check its node, and the program that gives it values.",
  TrusteeBanned:
    "Verify the evidence (quorate bans). After a minority vote, fix the program that voted, and only then lift the ban (quorate ban lift NODE). Otherwise replace or remove the key.",
  TrusteeDisagrees:
    "Compare the values: quorate status NAME. If a result is wrong, pause the consumers, and call the other trustees. Otherwise that trustee fixes its backend, and corrects its values: quorate ask NAME VALUE --replace",
  UnexplainedRecord:
    "Treat it as a theft of keys: pause the consumers, and call the other trustees. See: quorate records list",
  WatchBlind:
    "A theft could go unseen. The watch's operator finds the cause with: quorate doctor --config observer.json",
  WatchCannotApprove:
    "Large payments wait until enough watches approve. Each watch's operator finds the cause with: quorate doctor --config observer.json",
  WatchDoesNotCount:
    "The watch's operator finds the cause with: quorate doctor --config observer.json",
} as const;
export type AlertName = keyof typeof REMEDIES;

export const isAlertName = (name: string | undefined): name is AlertName =>
  name !== undefined && Object.hasOwn(REMEDIES, name);

/**
 * Remedies that replace those of `REMEDIES` in BFT mode. Each alert's description includes them
 * too.
 */
export const LOG_REMEDIES = {
  StoreTampered:
    "Check this node's chain endpoints. If they are current, audit the ledger with --rpc.",
  SubmissionsStuck:
    "Run quorate doctor --config node.json at each trustee. Any one that can pay delivers in its turn.",
  SubmitterLowBalance: "Fund the account. Meanwhile another trustee delivers, if one can pay.",
} as const;

export const formerGuardianRemedy = (guard: string): string =>
  `Have the guard's owner replace that guardian. This prints the call: quorate guard set-guardians GUARDIANS --guard ${guard} --rpc URL`;

/**
 * Advice for an operator, by the code of a failure's cause (its diagnosis). It replaces an alert's
 * default advice when the cause is known. Processes exchange the code and not the advice, so a
 * submitter can't make a node show arbitrary advice.
 */
export const DIAGNOSED_REMEDIES = {
  "catching-up":
    "Wait while the node makes progress, and ask another node meanwhile. If it makes none, see: quorate log status",
  connecting: "Wait a few seconds. The node then reports whether trustees are missing.",
  "delivery-fails":
    "Fix the cause at this node. Meanwhile the next trustee delivers, a turn later. But a rollback of the chain freezes every sender: if this one is frozen, follow the runbook FinalityLost.",
  "deposit-displaced":
    "Unless this theft is already known, treat the keys of t trustees as stolen. Call the consumer's owner and all trustees now, and follow docs/bridge/theft.md. Do not pay the deposit by hand.",
  "endpoint-unusable":
    "The endpoint answers, but with errors or wrong data. Check chain.rpcUrls, ask the provider, or add another endpoint.",
  "etcd-certificate":
    "etcd runs, but TLS fails. Correct the certificate or CA file that the cause names. Changed files are read without a restart.",
  "etcd-certificate-expired":
    "etcd runs, but a certificate has expired. Find it with quorate doctor --config FILE, and renew it: docs/operate/etcd.md#renew-the-certificates",
  "etcd-corrupt":
    "Stop the corrupt member, and replace it: docs/operate/etcd.md#replace-a-member. Then run: etcdctl alarm disarm",
  "etcd-full":
    "etcd runs, but is full, and refuses all writes. A running submitter frees what it can, and reports if that is too little. See docs/operate/recovery.md#when-etcd-is-full",
  "etcd-no-quorum":
    "This etcd member runs, but may not reach a majority. Start the other members, or reconnect their peer ports. If they are connected, check the load on their machines and on this one.",
  "etcd-no-users":
    "If other members have users, replace this stray one: docs/operate/etcd.md#replace-a-member. If all have lost their data, restore a backup. If etcd is new, run quorate cluster secure-etcd DIR, or remove etcd.userName and etcd.passwordFile.",
  "etcd-outdated-hosts":
    "Delete the addresses of removed members from etcd.hosts. If those members still exist, start them: the one that answers is then a stray. See docs/operate/etcd.md#stray-clusters",
  "etcd-password":
    "etcd runs, but refuses the login. Check etcd.userName, and put the current password into etcd.passwordFile. A running process reads that file again.",
  "etcd-permission":
    "etcd runs, but this user lacks a permission. Run: quorate cluster secure-etcd DIR",
  "etcd-quota":
    "Raise the quota: restart each etcd member with a higher quota-backend-bytes in its configuration file or flags, and update etcd.quotaBytes. See docs/operate/recovery.md#when-etcd-is-full",
  "etcd-rollback":
    "The cluster continues without a repair. Cast lost votes again, with the same values, and put a new charter in force soon. See docs/operate/recovery.md#etcd-went-back",
  "etcd-stray":
    "If you have removed members, delete their addresses from etcd.hosts. Otherwise stop the stray member, and replace it. If all members have lost their data, restore a backup. See docs/operate/etcd.md#stray-clusters",
  "etcd-unlisted":
    "List the client URL of every member in etcd.hosts, and restart the process. Start or remove a member that was added but does not run.",
  "etcd-unreachable":
    "Start the etcd member, or check the network and etcd.hosts. If its data is lost, replace it: docs/operate/etcd.md#replace-a-member",
  "former-guardian": formerGuardianRemedy("ADDRESS"),
  "log-stalled":
    "Start or reconnect the missing trustees. If none is missing, this node is catching up or needs repair. See: quorate log status",
  "log-unclaimed": REMEDIES.QuorumLost,
  "log-unconfirmed": LOG_REMEDIES.SubmissionsStuck,
  "log-unrecorded": LOG_REMEDIES.StoreTampered,
  "postgres-ca-file":
    "PostgreSQL runs, but its certificate is for another name. Set postgres.caFile to its private authority's certificate: NODE_EXTRA_CA_CERTS is not enough for sslmode=verify-ca. Or use the certificate's name in postgres.url.",
  "postgres-certificate":
    "PostgreSQL runs, but TLS fails. Renew or correct the certificate that the cause names. The submitter reads changed files without a restart.",
  "postgres-connections":
    "PostgreSQL runs, but has no free connection. End idle sessions, or raise max_connections or the role's connection limit.",
  "postgres-damaged":
    "PostgreSQL runs, but can't read or write its files. See its log, and check its disk. Then fail over, or restore a backup.",
  "postgres-disk-full":
    "PostgreSQL runs, but its disk is full. Free or add space. Never delete files in pg_wal. Decided results wait in etcd.",
  "postgres-down": "Start PostgreSQL. Decided results wait in etcd.",
  "postgres-login":
    "PostgreSQL runs, but refuses the login. Check the role, its password and pg_hba.conf. The submitter reads postgres.passwordFile again, but needs a restart for a password in postgres.url.",
  "postgres-overloaded":
    "PostgreSQL runs, but is overloaded or blocked. Look for long queries and held locks in pg_stat_activity.",
  "postgres-privileges":
    "PostgreSQL runs, but the submitter's role lacks a privilege. Grant it, or run sql/grants.sql again.",
  "postgres-read-only":
    "PostgreSQL runs, but is set read-only. Finish the switchover to a server in postgres.url, or reset default_transaction_read_only. If the setting is not meant for Quorate, set postgres.overrideReadOnly.",
  "postgres-replica":
    "PostgreSQL runs, but its commits wait for a synchronous replica. Start or repair the replica. Removing it from synchronous_standby_names also ends the wait, but a failover can then lose commits. Decided results wait in etcd.",
  "postgres-schema":
    "PostgreSQL runs, but lacks the database or tables of this release. Check postgres.url and postgres.schema with: quorate doctor --config submitter.json",
  "postgres-sequences":
    "PostgreSQL's sequences are behind its rows, as after logical replication. Raise them as the owner of the tables: psql URL -v schema=SCHEMA -f sql/raise-sequences.sql",
  "postgres-setup":
    "PostgreSQL runs, but its setup does not suit the submitter. Change what the cause names.",
  "postgres-standby":
    "PostgreSQL runs, but as a standby. First stop or fence the old primary, and wait until the standby has replayed all that it can get. Then promote the standby. Or name the primary in postgres.url.",
  "postgres-unreachable":
    "PostgreSQL does not answer. Check the host in postgres.url, the network, and whether the server hangs. Decided results wait in etcd.",
  "process-runs":
    "The process runs. Fix what the cause names. For more, run: quorate doctor --config FILE",
  "job-fails": "Fix what the error names. The process retries, and continues its other work.",
  "question-exhausted":
    "These questions can get no result. See why their attempts were aborted: quorate tx NAME. Fix that, and agree on a new name with the other trustees.",
  "question-split":
    "The result comes once t trustees have one value and are ready. See what is missing: quorate status NAME. If your value is wrong, correct it: quorate ask NAME VALUE --replace",
  "second-process":
    "Find the other process, and stop it. If it was refused at its start, delete its directory. If it is not yours, replace the keys. See the runbook JournalStale. This warning ends after an hour.",
  "sender-frozen":
    "Investigate the reason for the freeze. Then run: quorate submissions unfreeze --reason TEXT",
  "sender-rollback":
    "Pause the programs that act on results, because the chain has lost final blocks. Do not retry a lost result under a new id. Then follow the runbook FinalityLost, which says when and where to resume the sender.",
  "sending-fails":
    "The submitter runs, and keeps trying. Fix what the cause names. For more, run: quorate doctor --config submitter.json",
  "signer-fails":
    "Check that the signer runs, holds the key, and accepts this process's credentials. The process keeps trying.",
  "submitter-blocked":
    "Fix the submitter's own problem in this list. The results are then delivered.",
  "submitter-certificate":
    "A server answers, but TLS fails. Correct submitter.url or submitter.caFile, or join with the newest cluster.json. A changed CA file is read without a restart.",
  "submitter-certificate-expired":
    "Ask the submitter's operator to renew its certificate: docs/operate/etcd.md#the-submitters-certificate. No restart is needed. If the date is not due, check this machine's clock.",
  "submitter-token":
    "The submitter runs. Give this node a token of the submitter with the role read, in submitter.tokenFile.",
  "trustee-unfunded": LOG_REMEDIES.SubmitterLowBalance,
} as const;
export type RemedyCode = keyof typeof DIAGNOSED_REMEDIES;

const REMEDY_OF: ReadonlyMap<string, string> = new Map(Object.entries(DIAGNOSED_REMEDIES));

/** The advice for a failure's cause, or undefined if this release does not know the code. */
export function remedyFor(diagnosis: string | undefined): string | undefined {
  return diagnosis === undefined ? undefined : REMEDY_OF.get(diagnosis);
}
