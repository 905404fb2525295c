export { findRuntime } from './deno-runtime.ts';
export { WebTransportServer, type IssuedTicket } from './server.ts';
export type { WebTransportSession } from './session.ts';
