import { Refusal, refuse } from "@quorate/api";
import { LIMITS } from "@quorate/core";
import { systemErrorCode } from "../errors.ts";

/**
 * Tells what a client may know of an error that a request ended in: the reason when the request was at fault,
 * nothing but "internal error" when the server was. This is the only table of Fastify's error codes.
 */
export function refusalOf(error: unknown, bytes: number = LIMITS.httpBodyBytesMax): Refusal {
  if (error instanceof Refusal) return error;
  const status = statusOf(error);
  if (status >= 500) return refuse("INTERNAL");
  switch (systemErrorCode(error) ?? "") {
    case "FST_ERR_CTP_BODY_TOO_LARGE":
      return refuse("BODY_TOO_LARGE", { bytes });
    case "FST_ERR_CTP_EMPTY_JSON_BODY":
      return refuse("INVALID_JSON", { problem: "is empty where JSON was announced" });
    case "FST_ERR_CTP_INVALID_JSON_BODY":
      return refuse("INVALID_JSON", { problem: "is not valid JSON" });
    case "FST_ERR_CTP_INVALID_MEDIA_TYPE":
      return refuse("UNSUPPORTED_MEDIA_TYPE");
    case "FST_ERR_CTP_INVALID_CONTENT_LENGTH":
      return refuse("INVALID_REQUEST", { why: "the content length does not match the body" });
    case "FST_ERR_BAD_URL":
      return refuse("INVALID_URL");
  }
  const detail = error instanceof Error ? error.message.slice(0, LIMITS.httpBodyBytesMax) : "";
  const { body } = refuse("INVALID_REQUEST", { why: detail || "the request was refused" });
  // Fastify's own status says more than 400, such as 414 for a long path.
  return new Refusal(status, body);
}

function statusOf(error: unknown): number {
  if (typeof error !== "object" || error === null || !("statusCode" in error)) return 500;
  const { statusCode } = error;
  const valid = typeof statusCode === "number" && statusCode >= 400 && statusCode <= 599;
  return valid ? statusCode : 500;
}
