// The exact types that the upgrade page offers in place of `any`. It is compiled, and never run.
import type { createNodeClient, ExactNodeClient, NodeClient } from "@quorate/api";

export async function votersOf(client: ExactNodeClient): Promise<string[]> {
  // @ts-expect-error An id is a string.
  await client.votes(1);
  return (await client.votes("a")).votes.map((vote) => vote.nodeId);
}

export const asCreated = (client: ExactNodeClient): ReturnType<typeof createNodeClient> => client;

/** A wrapper for 0.2.0 or 0.4.0 may lack the newer methods. */
export const asWrapper = (client: Omit<ExactNodeClient, "votes" | "consumer">): NodeClient =>
  client;
