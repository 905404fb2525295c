/**
 * The client's end of the protocol, for `@ringwatch/live-client`. Unlike the other entry points, it reaches
 * no Node.js module, which a bundler for browsers would reject even if it is unused.
 */
export { nextPhase, RECONNECT_BASE_MS, RECONNECT_MAX_MS, STALE_AFTER_INTERVALS } from './connection.ts';
export { DatagramReceiver } from './datagram/receiver.ts';
export { encodeFrame } from './frame.ts';
export { CLOSE_POLICY, SUBSCRIBES_BURST, SUBSCRIBES_PER_SECOND, SUBSCRIPTIONS_MAX } from './limits.ts';
export { parseOwnFrame } from './parse-client-frame.ts';
export { parseServerFrame } from './parse-server-frame.ts';
export { SchemaBook } from './schema-book.ts';
