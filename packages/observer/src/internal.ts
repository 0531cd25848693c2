// For Quorate's own packages. These names may change in any release.
export { deadlineProblem, knownSpreadMs } from "./routes/finality-spread.ts";
export { verifyRoute } from "./routes/verify-route.ts";
export { refuseTwins, runRoutes } from "./run-observer.ts";
