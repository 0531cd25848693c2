// Downloads a list's static files. The host is not trusted, so each download is bounded.

import { hostOf, messageOf } from "@quorate/core";
import { fetchOverHttp1 } from "@quorate/platform/http/transport";
import { readBounded } from "../rpc/json-rpc.ts";

/** The largest file, a shard of 256 rows with 16 columns and their proofs, has under 1 MiB. */
const FILE_BYTES_MAX = 4 * 1024 * 1024;
/** For one whole file. A shard then needs about 100 kbit/s. */
const TIMEOUT_MS = 30_000;

export interface ListHost {
  /** Safe to show in errors. */
  readonly label: string;
  /** The parsed JSON at a path below the list's folder. */
  readonly load: (path: string) => Promise<unknown>;
}

/**
 * It sends no request yet. The URL's query, such as a signature, goes with each request, and no
 * error shows it.
 * @param url of the list's folder, or of the manifest in it
 * @throws TypeError for a URL that `fetch` can't use
 */
export function openListHost(url: string): ListHost {
  const folder = URL.parse(url);
  if (folder === null || !/^https?:$/.test(folder.protocol) || folder.username || folder.password)
    throw new TypeError(
      "url must be the http or https address of the list's folder, without a user or a password",
    );
  const label = hostOf(url);
  const folderPath = folder.pathname.replace(/\/(?:manifest\.json)?$/, "");
  const load = async (path: string): Promise<unknown> => {
    const file = new URL(folder);
    file.pathname = `${folderPath}/${path}`;
    try {
      return JSON.parse(await download(file));
    } catch (error) {
      throw new Error(
        `can't read ${path} from ${label}: ${reasonOf(error)}. Check the address of the list's folder, or use another host`,
        { cause: error },
      );
    }
  };
  return { label, load };
}

async function download(file: URL): Promise<string> {
  const { ok, status, body } = await fetchOverHttp1(file, {
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  if (ok && body !== null)
    return await readBounded({ status, location: null, body }, FILE_BYTES_MAX);
  await body?.cancel();
  throw new Error(`HTTP ${status}`);
}

function reasonOf(error: unknown): string {
  // A parser's message quotes the host's text.
  if (error instanceof SyntaxError) return "it is not JSON";
  // Node's `fetch` says only "fetch failed", and gives the reason as the cause.
  return messageOf(error instanceof TypeError ? (error.cause ?? error) : error);
}
