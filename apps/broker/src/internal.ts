/** For `apps/single`, which runs this app in a shared process. */
export { brokerConfig } from './config.ts';
export { startBroker } from './start-broker.ts';
