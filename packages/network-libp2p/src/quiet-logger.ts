import type { ComponentLogger, Logger } from "@libp2p/interface";

const nothing = (): void => {};
const members = { error: nothing, trace: nothing, enabled: false, newScope: (): Logger => silent };
const silent: Logger = Object.assign((): void => {}, members);

// libp2p logs through `debug` to stderr whenever DEBUG is set, network bytes included,
// and formats several lines per message. What an operator needs comes from our own log.
export const quietLogger: ComponentLogger = { forComponent: () => silent };
