export { findRuntime } from './deno-runtime.ts';
export { WebTransportServer, type IssuedTicket, type WebTransportServerOptions } from './server.ts';
export type { SessionHandler, WebTransportSession } from './session.ts';
