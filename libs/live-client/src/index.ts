export {
  LiveClient,
  type LiveEvents,
  type SampleEvents,
  type SampleOptions,
  type SubscribeOptions,
} from './live-client.ts';
export type { LiveClientOptions, TransportChoice } from './options.ts';
export { isCutOff, type ConnectionState, type Transport } from './connection-state.ts';
export type { LiveEvent, ReceivedReport, ReceivedSample, SampleEvent } from './live-event.ts';
export type { Filters, Listener, SubscriptionHandle } from './subscription.ts';
export type {
  Credentials,
  OpenSession,
  OpenSocket,
  SessionEvents,
  SessionTarget,
  SocketEvents,
} from './ports.ts';
export { Fault } from '@ringwatch/kernel';
