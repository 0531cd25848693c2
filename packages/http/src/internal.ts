// Exports for Quorate's own packages only. They may change in any release.
export { expiresSoon } from "./certificate-expiry.ts";
export { httpGet } from "./http-get.ts";
export { createHttpServer, type HttpServer, type HttpServerOptions } from "./http-server.ts";
