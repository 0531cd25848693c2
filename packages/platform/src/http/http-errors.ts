import { type ServerResponse, STATUS_CODES } from "node:http";
import type { Socket } from "node:net";
import { Refusal, refuse } from "@quorate/api";
import { OWN_ANSWER_HEADER } from "@quorate/api/http-status";
import { LIMITS } from "@quorate/core";
import { systemErrorCode } from "@quorate/core/runtime";
import { HTTP_LIMITS } from "./limits.ts";

const KNOWN: Readonly<Record<string, Refusal>> = {
  FST_ERR_CTP_EMPTY_JSON_BODY: refuse("INVALID_JSON", { problem: "is empty" }),
  FST_ERR_CTP_INVALID_JSON_BODY: refuse("INVALID_JSON", { problem: "is not valid JSON" }),
  FST_ERR_CTP_INVALID_MEDIA_TYPE: refuse("UNSUPPORTED_MEDIA_TYPE"),
  FST_ERR_BAD_URL: refuse("INVALID_URL"),
  FST_ERR_MAX_PARAM_LENGTH: refuse("URL_TOO_LONG", { max: HTTP_LIMITS.httpParamCharsMax }),
};

/**
 * Maps an error to the response that the client sees: the reason for a client error, and only
 * "internal error" for a server error. Fastify's error codes are interpreted nowhere else.
 */
export function refusalOf(error: unknown, bytes: number = LIMITS.httpBodyBytesMax): Refusal {
  if (error instanceof Refusal) return error;
  const status = Number(Object(error).statusCode);
  if (!(status >= 400 && status < 500)) return refuse("INTERNAL");
  const code = systemErrorCode(error) ?? "";
  if (code === "FST_ERR_CTP_BODY_TOO_LARGE") return refuse("BODY_TOO_LARGE", { bytes });
  const detail = error instanceof Error ? error.message.slice(0, LIMITS.httpBodyBytesMax) : "";
  const { body } = refuse("INVALID_REQUEST", { why: detail || "the request was refused" });
  // Keep Fastify's status, which may be more specific than 400.
  return KNOWN[code] ?? new Refusal(status, body);
}

/** Answers a request that the router has rejected. No hook runs for such a request. */
export function answerUnroutable(error: unknown, response: ServerResponse): void {
  const { status, headers, text } = lastAnswerOf(refusalOf(error));
  response.writeHead(status, headers).end(text);
}

/** Ends a connection on which Node could not read a request, with an answer if one is due. */
export function answerUnreadable(error: unknown, socket: Socket): void {
  if (!awaitsAnswer(socket)) return void socket.destroy();
  const { status, headers, text } = lastAnswerOf(refusalOfUnreadable(error));
  const head = [
    `HTTP/1.1 ${status} ${STATUS_CODES[status]}`,
    ...Object.entries(headers).map(([name, value]) => `${name}: ${value}`),
  ];
  socket.end(`${head.join("\r\n")}\r\n\r\n${text}`, () => socket.destroy());
}

/**
 * Whether the client would take a response for the answer to the unreadable request. If it has sent
 * nothing, it would take it for the answer to its next request. If an earlier request is still
 * being served, it would take it for the answer to that one.
 */
function awaitsAnswer(socket: Socket): boolean {
  if (!socket.writable || socket.bytesRead === 0) return false;
  // Node has no public name for the response that currently owns a socket.
  const current: ServerResponse | null | undefined = Reflect.get(socket, "_httpMessage");
  return !current || (!current.req.complete && !current.headersSent);
}

function refusalOfUnreadable(error: unknown): Refusal {
  const code = systemErrorCode(error);
  if (code === "ERR_HTTP_REQUEST_TIMEOUT")
    return refuse("REQUEST_TIMEOUT", { seconds: HTTP_LIMITS.httpRequestTimeoutMs / 1_000 });
  if (code === "HPE_HEADER_OVERFLOW")
    return refuse("HEADERS_TOO_LARGE", { bytes: HTTP_LIMITS.httpHeadBytesMax });
  return refuse("INVALID_REQUEST", { why: "the request is not well-formed HTTP" });
}

/** A refusal as the last response of its connection. */
function lastAnswerOf({ status, body }: Refusal) {
  const text = JSON.stringify(body);
  const headers = {
    "content-type": "application/json; charset=utf-8",
    "content-length": Buffer.byteLength(text),
    "cache-control": "no-store",
    [OWN_ANSWER_HEADER]: "1",
    connection: "close",
  };
  return { status, headers, text };
}
