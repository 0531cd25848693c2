import { askJson } from "../server.ts";

const REQUEST_TIMEOUT_MS = 1_000;

export const ask = <Answer>(url: string, signal: AbortSignal, body?: object) =>
  askJson<Answer>(url, AbortSignal.any([signal, AbortSignal.timeout(REQUEST_TIMEOUT_MS)]), body);

/** Whether the member answers and sees a leader. */
export const isEtcdHealthy = async (clientUrl: string, signal: AbortSignal): Promise<boolean> =>
  String((await ask<{ health: unknown }>(`${clientUrl}/health`, signal))?.health) === "true";

/** Whether the member answers its peers, with or without a leader. */
export const isEtcdAnswering = async (peerUrl: string, signal: AbortSignal): Promise<boolean> =>
  (await ask<{ etcdserver: string }>(`${peerUrl}/version`, signal))?.etcdserver !== undefined;
