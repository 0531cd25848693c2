export { problemsOfBridges } from "./bridge-problems.ts";
export { problemsOfGuards } from "./guard-problems.ts";
export { ObserverDesk } from "./observer-desk.ts";
export { problemsOfRoutes } from "./route-problems.ts";
