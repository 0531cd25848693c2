// Exports for Quorate's own packages only. They may change in any release.
export { httpGet } from "./http-get.ts";
export { createHttpServer, type HttpServer, type HttpServerOptions } from "./http-server.ts";
