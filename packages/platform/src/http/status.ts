// For the clients of other servers, which may not import Quorate's API.
export { isTransientStatus } from "@quorate/api/http-status";
