import { APPROVAL_READERS } from "./approval-readers.ts";
import { BRIDGE_READERS } from "./bridge-file.ts";
import { ENDED_ROUTE_READERS } from "./ended-route-readers.ts";
import { CLUSTER_FILE_READERS } from "./cluster-file.ts";
import { ETCD_SIZE_READERS } from "./etcd-size.ts";
import { FILE_READERS, FIRST_READERS } from "./file-readers.ts";
import { LATER_READERS } from "./later-readers.ts";
import { LIST_READERS } from "./list-files.ts";
import { LOST_READERS } from "./lost-file.ts";
import { PAYMENT_READERS } from "./payment-readers.ts";
import { QUESTION_READERS } from "./question-file.ts";
import { has, isSince, type Release, type Tag } from "./releases.ts";
import { DEPOSIT_READERS } from "./deposit-book.ts";
import { DOCUMENT_READERS } from "./document-store.ts";
import { FEED_READERS } from "./feed-file.ts";
import { HISTORY_READERS } from "./route-history.ts";
import { APPROVAL_WIRE_READERS, WIRE_READERS } from "./wire-readers.ts";

/** The readers of a release's files, by name. */
export const fileReadersOf = (release: Tag | Release) => ({
  ...FILE_READERS,
  ...(has(release, "rules-2") ? LATER_READERS : FIRST_READERS),
  ...(has(release, "relay") && PAYMENT_READERS),
  ...(has(release, "bridge-file") && BRIDGE_READERS),
  ...(has(release, "route-end") && ENDED_ROUTE_READERS),
  ...(isSince(release, "0.4.0") && WIRE_READERS),
  ...(isSince(release, "0.5.0") && HISTORY_READERS),
  ...(isSince(release, "0.6.0") && FEED_READERS),
  ...(isSince(release, "0.5.0") && DEPOSIT_READERS),
  ...(isSince(release, "0.6.0") && ETCD_SIZE_READERS),
  ...(isSince(release, "0.6.0") && CLUSTER_FILE_READERS),
  ...(isSince(release, "0.7.0") && QUESTION_READERS),
  ...(isSince(release, "0.8.0") && LOST_READERS),
  ...(isSince(release, "0.8.0") && DOCUMENT_READERS),
  ...(isSince(release, "0.8.0") && LIST_READERS),
  ...(has(release, "approvals") && { ...APPROVAL_READERS, ...APPROVAL_WIRE_READERS }),
});
