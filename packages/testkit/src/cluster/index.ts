export { bftMode } from "./bft-mode.ts";
export { etcdMode } from "./etcd-mode.ts";
export { FEED_LAW, FeedReader, whyFeedsDiffer } from "./feed-reader.ts";
export { guardRun, withLimits } from "./run-guard.ts";
export { SimCluster } from "./sim-cluster.ts";
