// For the engine's tests, which need an ordering mode.
export type { PipelineOptions } from "../pipeline/vote-pipeline-options.ts";
export { VotePipeline } from "../pipeline/vote-pipeline.ts";
export { SpentKeys } from "../retirement/spent-keys.ts";
export { SpentRecords } from "../retirement/spent-records.ts";
