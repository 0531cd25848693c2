export { LogOrdering } from "./log-ordering.ts";
export { withReleasedMethods } from "./released/released-store.ts";
