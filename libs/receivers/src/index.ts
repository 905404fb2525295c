export { openReceivers, type ReceiverFlags } from './open-receivers.ts';
export { postJson } from './post-json.ts';
