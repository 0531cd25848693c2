export { composeNode, type NodePorts } from "./compose.ts";
export { VERSION } from "./version.ts";
