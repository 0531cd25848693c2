export { composeNode, type NodePorts } from "./compose.ts";
export { documentMetrics } from "./documents/metrics.ts";
export { runDocumentThread } from "./documents/thread/run-tasks.ts";
