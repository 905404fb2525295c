export { WriteDecoder } from './write-decoder.ts';
export {
  WRITE_BODY_BYTES_MAX,
  writeFaultOf,
  writeVersionOf,
  writtenHeaders,
  type WriteVersion,
} from './write-protocol.ts';
