export { BYTES, fieldsOf, FIXED64, ProtoReader, tagOf, VARINT } from './proto-reader.ts';
export { uncompress } from './snappy.ts';
export { WriteDecoder } from './write-decoder.ts';
export { WRITE_BODY_BYTES_MAX, writeFaultOf, writeVersionOf, writtenHeaders } from './write-protocol.ts';
