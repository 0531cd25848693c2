// For Quorate's own packages. These names are no offer, and may change in any release.
export type { SourceHeader, SourceReceipt } from "./source/source-shapes.ts";
