import { Controller } from '@nestjs/common';
import { GrpcStreamCall } from '@nestjs/microservices';
import type { sendUnaryData, ServerDuplexStream, ServerReadableStream } from '@grpc/grpc-js';
import type { Batch, BatchAck, UploadReply } from '@ringwatch/contracts';
import { FairIngest } from '@ringwatch/ingest';
import { Fault } from '@ringwatch/kernel';
import { Lifecycle } from '@ringwatch/service';
import { Reporters } from './reporters.ts';
import { servePushStream } from './push-stream.ts';

/** Limit on the batches of one Upload, whose acknowledgements are returned in a single message. */
const UPLOAD_BATCHES_MAX = 10_000;

/** The gRPC methods for reports. */
@Controller()
export class IngestController {
  constructor(
    private readonly ingest: FairIngest,
    private readonly lifecycle: Lifecycle,
    private readonly reporters: Reporters,
  ) {}

  @GrpcStreamCall('IngestService', 'Push')
  push(call: ServerDuplexStream<Batch, BatchAck>): Promise<void> {
    const caller = this.reporters.ofCall(call);
    return servePushStream(call, (batch) => this.ingest.storeBatch(batch, caller), this.lifecycle.signal);
  }

  @GrpcStreamCall('IngestService', 'Upload')
  async upload(
    call: ServerReadableStream<Batch, UploadReply>,
    answer: sendUnaryData<UploadReply>,
  ): Promise<void> {
    const acks: BatchAck[] = [];
    const caller = this.reporters.ofCall(call);
    for await (const batch of call as AsyncIterable<Batch>) {
      if (acks.length >= UPLOAD_BATCHES_MAX)
        throw new Fault(
          'out_of_range',
          `upload has more than ${UPLOAD_BATCHES_MAX} batches; split it, or use Push`,
        );
      acks.push(await this.ingest.storeBatch(batch, caller));
    }
    answer(null, { acks });
  }
}
