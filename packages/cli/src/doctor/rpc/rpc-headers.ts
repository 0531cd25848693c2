import { hostOf } from "@quorate/core";
import { type Clock, SILENT } from "@quorate/core/ports";
import { useHeadersFile } from "@quorate/evm";
import { type DoctorCheck, verdicts } from "../check.ts";

const MANUAL = "see docs/operate/hosting.md#api-keys-of-endpoints";

/**
 * Checks `rpcHeadersFile`, and makes all later checks send its headers. It shows only hosts,
 * because any other part of a wrong line could be a key.
 */
export function checkRpcHeaders(
  path: string | undefined,
  rpcUrls: readonly string[],
  clock: Clock,
): DoctorCheck[] {
  if (path === undefined) return [];
  const { ok, warn, fail } = verdicts("rpc headers");
  const file = useHeadersFile(path, { clock, logger: SILENT });
  if (!file.content.ok) return [fail(file.content.error, MANUAL)];
  const served = rpcUrls.filter((url) => Object.keys(file.headersFor(url)).length > 0);
  if (served.length > 0) return [ok(`sent to ${[...new Set(served.map(hostOf))].join(", ")}`)];
  return [
    warn(
      `no line of ${path} matches an endpoint, so no header is sent`,
      `a line's scheme, host and port must be those of the endpoint: ${MANUAL}`,
    ),
  ];
}
