// Exports for Quorate's own packages only. They may change in any release.
export { NEW_LOG, withConfiguration } from "./cluster-plan.ts";
export { makeRemoteMember } from "./member.ts";
