export { composeNode, type NodePorts } from "./compose.ts";
