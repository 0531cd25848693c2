import type { BanView, SubmitterOverview } from "@quorate/api";

/** An event tells a ban without its evidence. */
export type Ban = Omit<BanView, "evidenceId"> & Partial<BanView>;

/** The submitter, asked by the node for the page, or asked directly. */
export type SubmitterView = Omit<SubmitterOverview, "configured">;
