// For the tests of other packages.
export {
  DRAWN_BLOCKS,
  drawLogs,
  inflictFaults,
  inSimulatedTime,
  postTo,
  Provider,
} from "./provider-model.ts";
export {
  EVENT,
  type RawLog,
  rawLog,
  type ScriptedChain,
  ScriptedEndpoint,
  TOPIC,
  VAULT,
  word,
} from "./scripted-source.ts";
