import { Controller } from '@nestjs/common';
import { GrpcMethod, GrpcStreamCall } from '@nestjs/microservices';
import type {
  Metadata,
  sendUnaryData,
  ServerDuplexStream,
  ServerReadableStream,
  ServerUnaryCall,
} from '@grpc/grpc-js';
import type {
  Batch,
  BatchAck,
  PushSamplesReply,
  PushSamplesRequest,
  UploadReply,
} from '@ringwatch/contracts';
import { CommitTick, FairIngest, renameForeignHosts, toItemFault, type Reporter } from '@ringwatch/ingest';
import { Fault } from '@ringwatch/kernel';
import { BatchDecoder } from '@ringwatch/samples';
import { Lifecycle } from '@ringwatch/service';
import { Reporters } from './reporters.ts';
import { servePushStream } from './push-stream.ts';

/** Limit on the batches of one Upload, whose acknowledgements are returned in a single message. */
const UPLOAD_BATCHES_MAX = 10_000;

/** The gRPC methods for reports and samples. */
@Controller()
export class IngestController {
  constructor(
    private readonly ingest: FairIngest,
    private readonly lifecycle: Lifecycle,
    private readonly reporters: Reporters,
    private readonly decoder: BatchDecoder,
    private readonly tick: CommitTick,
  ) {}

  @GrpcStreamCall('IngestService', 'Push')
  push(call: ServerDuplexStream<Batch, BatchAck>): Promise<void> {
    const caller = this.reporters.ofCall(call);
    const store = this.tick.pace((batch: Batch) => this.ingest.storeBatch(batch, caller));
    return servePushStream(call, store, this.lifecycle.signal);
  }

  @GrpcStreamCall('ImportService', 'Push')
  import(call: ServerDuplexStream<Batch, BatchAck>): Promise<void> {
    const caller = { ...this.reporters.ofCall(call), isImporting: true };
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

  @GrpcMethod('IngestService', 'PushSamples')
  pushSamples(
    request: PushSamplesRequest,
    _metadata: Metadata,
    call: ServerUnaryCall<PushSamplesRequest, PushSamplesReply>,
  ): Promise<PushSamplesReply> {
    return this.#storeSamples(request, this.reporters.ofCall(call));
  }

  @GrpcMethod('ImportService', 'PushSamples')
  importSamples(
    request: PushSamplesRequest,
    _metadata: Metadata,
    call: ServerUnaryCall<PushSamplesRequest, PushSamplesReply>,
  ): Promise<PushSamplesReply> {
    return this.#storeSamples(request, { ...this.reporters.ofCall(call), isImporting: true });
  }

  async #storeSamples(
    { batch, renamesForeignHosts = false, exported = false }: PushSamplesRequest,
    caller: Reporter,
  ): Promise<PushSamplesReply> {
    const decoded = this.decoder.decode(batch);
    if (decoded === undefined) return { written: 0, refused: 0, acceptsKeyLists: true, lacksKeyLists: true };
    const request = renamesForeignHosts ? renameForeignHosts(decoded, caller.scope) : decoded;
    const { written, refused, firstFault } = await this.ingest.storeSamples(request, caller, {
      isExported: exported,
    });
    const fault = firstFault && toItemFault({ index: 0, fault: firstFault });
    return { written, refused, firstFault: fault, acceptsKeyLists: true };
  }
}
