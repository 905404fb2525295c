export {
  CHUNKED_TYPE,
  decodeChunkedSeries,
  encodeChunkFields,
  encodeFrame,
  readSeries,
  type ChunkedSeries,
} from './chunked-response.ts';
export { encodeFieldHeader, encodeLabelFields } from './fields.ts';
export { decodeHistogramChunk, HISTOGRAM_ENCODINGS } from './histogram-chunk.ts';
export { encodeHistogramField, encodeStaleField, type HistogramSample } from './histogram-field.ts';
export {
  decodeReadRequest,
  encodeReadRequest,
  READ_REQUEST_BYTES_MAX,
  type ReadQuery,
  type ResponseType,
} from './read-request.ts';
export {
  decodeSampledResponse,
  decodeSampledSeries,
  encodeSampleFields,
  PROTOBUF_TYPE,
  type SampledSeries,
} from './sampled-response.ts';
export { splitSamples, type Samples } from './samples.ts';
export { compressPieces } from './snappy-pieces.ts';
export { decodeXorChunk, XOR_ENCODING } from './xor-chunk.ts';
export { encodeXorChunk } from './xor-encoder.ts';
