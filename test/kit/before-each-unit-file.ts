// Files that share a worker load each module once. A command that ran in an earlier file has left
// its RPC headers file in force, as it does for the rest of a real process.
import { setHeaderSource } from "../../packages/evm/src/rpc/headers/process-headers.ts";

setHeaderSource(null);
