export { type Certificate, openAuthority } from "./authority.ts";
