import type { SampleRequest } from '@ringwatch/samples';
import { HostCache } from './host-cache.ts';
import { LabelSpans } from './label-spans.ts';
import { ProtoReader } from './proto-reader.ts';
import { readV1 } from './read-v1.ts';
import { readV2 } from './read-v2.ts';
import { RequestBuilder } from './request-builder.ts';
import { uncompress } from './snappy.ts';
import type { WriteVersion } from './write-protocol.ts';

/** The limit on a body after decompression. Prometheus' receiver has the same. */
const INFLATED_BYTES_MAX = 32 * 1024 * 1024;
/** Requests up to this size reuse one buffer. */
const SCRATCH_BYTES = 2 * 1024 * 1024;

/** Decodes remote_write requests. An instance holds buffers and a cache, so create one and reuse it. */
export class WriteDecoder {
  readonly #scratch = Buffer.allocUnsafeSlow(SCRATCH_BYTES);
  readonly #labels = new LabelSpans();
  readonly #hosts = new HostCache();

  /**
   * Returns the valid series of a snappy-compressed body. Malformed protobuf and invalid labels are reported
   * in `invalid`.
   * @throws {Fault} `invalid_argument`: `body_too_large`, `malformed_snappy`, `too_many_samples`.
   */
  decode(body: Uint8Array, version: WriteVersion): SampleRequest {
    const reader = new ProtoReader(uncompress(body, INFLATED_BYTES_MAX, this.#scratch));
    const builder = new RequestBuilder(reader, this.#labels, this.#hosts);
    if (version === 1) readV1(builder);
    else readV2(builder);
    return builder.finish();
  }
}
