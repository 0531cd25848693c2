// Exports for Quorate's own packages only. They may change in any release.
export { openBox, sealBox } from "./sealed-box.ts";
