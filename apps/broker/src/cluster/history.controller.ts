import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import type { Metadata, ServerWritableStream } from '@grpc/grpc-js';
import { framesOf, HistoryMover } from '@ringwatch/cluster-node';
import type { HistoryRequest, ReadFrame } from '@ringwatch/contracts';
import type { Observable } from 'rxjs';
import { serverStream } from '../query/server-stream.ts';

/** Serves this broker's embedded history to brokers that copy a partition. */
@Controller()
export class HistoryController {
  constructor(@Inject(HistoryMover) private readonly history: HistoryMover) {}

  @GrpcMethod('PeerService', 'ReadHistory')
  readHistory(
    request: HistoryRequest,
    _metadata: Metadata,
    call: ServerWritableStream<HistoryRequest, ReadFrame>,
  ): Observable<never> {
    const { history } = this;
    return serverStream(call, async function* () {
      yield* framesOf(await history.serve(request));
    });
  }
}
