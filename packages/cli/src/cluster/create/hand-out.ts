// Advice for an operator who hands out the trustees' directories that `cluster create` writes.

import { hostOf } from "@quorate/core";
import type { ClusterPlace, PlannedFile } from "@quorate/provision";
import type { Output } from "../../shell/terminal.ts";

/** Providers put keys of 21 or more characters into the path. Names of chains are shorter. */
const KEY_IN_PATH = /[\w-]{20,}/;

export function adviseOnHandOut(
  place: ClusterPlace,
  files: readonly PlannedFile[],
  out: Output,
): void {
  const withKeys = [...new Set(place.chain.rpcUrls.filter(mayHoldKey).map(hostOf))];
  if (withKeys.length > 0)
    out.warn(
      `the URL of ${withKeys.join(", ")} seems to hold an access key, and each trustee's node.json has a copy. Hand out only the cluster.json of \`cluster deploy\`, which has no endpoints, or remove the key from those files first`,
    );
  const withoutUrl = place.order === "trustees" ? [] : nodesWithoutSubmitter(files);
  // This is no warning, because the usual next step sets the URL.
  if (withoutUrl.length > 0)
    out.note(
      `note: the node.json of ${withoutUrl.join(", ")} has no URL of the submitter yet, which \`cluster deploy\` adds. If you skip that command, set submitter.url there, or these nodes can't report on deliveries`,
    );
}

function mayHoldKey(url: string): boolean {
  const { username, password, search, pathname } = new URL(url);
  return username + password + search !== "" || KEY_IN_PATH.test(pathname);
}

function nodesWithoutSubmitter(files: readonly PlannedFile[]): readonly string[] {
  return files
    .filter(({ path }) => path.endsWith("/node.json"))
    .map(({ content }) => JSON.parse(content))
    .filter(({ submitter }) => submitter.url === undefined)
    .map(({ nodeId }) => nodeId);
}
