// A thread's program without the rest of the node, which would take seconds to load from source.
import { runDocumentThread } from "../thread/run-tasks.ts";

runDocumentThread();
