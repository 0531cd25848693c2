export { createCharterFile } from "./charter/charter-file.ts";
export { envNameOf } from "./environment.ts";
export { readFirstCharter } from "./charter/first-charter.ts";
export { describeProblems, loadSettings } from "./load-settings.ts";
export type { Problem } from "./problem.ts";
export { type ObserverSettings, observerSchema } from "./observer/schema.ts";
export { findExposures, type ProcessSettings, refuseExposures } from "./plain-text.ts";
export { replaceFile } from "./replace-file.ts";
export { type App, runMain } from "./run-app.ts";
export {
  chainSchema,
  etcdSchema,
  FEE_CAP_GWEI_DEFAULT,
  type NodeSettings,
  evmKeySourceOf,
  nodeSchema,
  nodeSenderOf,
  payerKeySourceOf,
  postgresSchema,
  type SubmitterSettings,
  submitterSchema,
} from "./schemas.ts";
export { securityOf } from "./server-security.ts";
export { readSecret, readSeed, SettingFileError } from "./setting-file.ts";
export { type Setting, settingsOf } from "./settings-of.ts";
export { StartUp } from "./start-up.ts";
export { VERSION } from "./version.ts";
export { weiOfGwei } from "./wei.ts";
export { adviseOnState } from "./writable-state.ts";
