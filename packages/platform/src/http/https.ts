import { Server as TlsServer } from "node:tls";
import type { Logger, ServerSecurity } from "@quorate/core/ports";
import type { FastifyInstance } from "fastify";
import { HTTP_LIMITS } from "./limits.ts";

/** A server's certificate and key, as options for node:tls. */
export function keyPairOf({ certificateChain, privateKey }: ServerSecurity) {
  return {
    cert: certificateChain && Buffer.from(certificateChain),
    key: privateKey && Buffer.from(privateKey),
  };
}

/** Makes an HTTPS server drop failed handshakes, and adopt a renewed certificate. */
export function maintainTls(app: FastifyInstance, security: ServerSecurity, logger: Logger): void {
  const { server } = app;
  if (!(server instanceof TlsServer)) return;
  // No HTTP error can be sent without a handshake, and the attempt would keep the socket open.
  server.prependListener("tlsClientError", (_error, socket) => socket.destroy());
  let served = security.certificateChain;
  const renew = (): void => {
    const current = security.reread?.() ?? security;
    if (current.certificateChain === served) return;
    served = current.certificateChain;
    try {
      server.setSecureContext(keyPairOf(current));
    } catch (error) {
      logger.error("the renewed certificate is unusable, so the previous one is served", { error });
    }
  };
  let timer: NodeJS.Timeout | undefined;
  app.addHook("onListen", async () => {
    timer = setInterval(renew, HTTP_LIMITS.certificatePollMs).unref();
  });
  app.addHook("onClose", async () => clearInterval(timer));
}
