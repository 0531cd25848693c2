// Exports for Quorate's own packages only. They may change in any release.
export { safeFields } from "./log-fields.ts";
