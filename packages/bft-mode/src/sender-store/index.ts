export { openSenderStore } from "./sqlite-sender-store.ts";
