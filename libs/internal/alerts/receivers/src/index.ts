export { checkReceiversFile, Receivers, type ReceiverFlags } from './open-receivers.ts';
