/** Exports for ringwatch's own packages. They may change in any release. */
export { DatagramReceiver } from './datagram/receiver.ts';
export { DatagramSender, type DatagramPort } from './datagram/sender.ts';
export { DATAGRAM_BYTES_MAX, type SessionClose } from './datagram/wire.ts';
