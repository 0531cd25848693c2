import { NODE_API, refuse } from "@quorate/api";
import { type Certificate, certificateToJson, parseTxId, type TxId, unwrap } from "@quorate/core";
import { serve } from "@quorate/platform/http";

/**
 * Adds the route that returns an id's certificate, which is its outcome signed by the trustees.
 * @param certify asks the trustees to sign. It returns undefined in etcd mode, which does not
 * support that
 */
export function addCertificateRoute(
  app: Parameters<typeof serve>[0],
  certify: (txId: TxId) => Promise<Certificate | null> | undefined,
): void {
  serve(app, NODE_API.routes.certificate, async ({ params }) => {
    const found = await certify(unwrap(parseTxId(params.txId)));
    return found ? certificateToJson(found) : refuse("NOT_CERTIFIED", params);
  });
}
