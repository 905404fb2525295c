import type { Metadata, ServerWritableStream } from '@grpc/grpc-js';
import { Controller, Inject, UseGuards } from '@nestjs/common';
import { Ctx, GrpcMethod, MessagePattern, Payload } from '@nestjs/microservices';
import {
  MonitorServiceService,
  type QueryEvent,
  type QueryRequest,
  type ReadFrame,
  type ReadRequest,
} from '@ringwatch/contracts';
import { queryEvents, resultEvents, servePeerRead } from '@ringwatch/query';
import { FRAMED } from '@ringwatch/service/nest';
import type { Observable } from 'rxjs';
import { MemberGuard } from '../cluster/member-guard.ts';
import { Reporters } from '../ingest/reporters.ts';
import { ReadPath } from './read-path.ts';
import { serverStream } from './server-stream.ts';

/** PromQL queries, and the reads of other brokers. */
@Controller()
@UseGuards(MemberGuard)
export class QueryController {
  constructor(
    @Inject(ReadPath) private readonly path: ReadPath,
    @Inject(Reporters) private readonly reporters: Reporters,
  ) {}

  @GrpcMethod('MonitorService', 'Query')
  query(
    request: QueryRequest,
    _metadata: Metadata,
    call: ServerWritableStream<QueryRequest, QueryEvent>,
  ): Observable<never> {
    this.path.warmUp.admit(request);
    const attributed = this.reporters.attribute(request, call);
    return serverStream(call, (signal) => queryEvents(this.path.thread, attributed, this.path.clock, signal));
  }

  @MessagePattern(MonitorServiceService.query.path, FRAMED)
  async framedQuery(@Payload() request: QueryRequest, @Ctx() signal: AbortSignal): Promise<QueryEvent[]> {
    this.path.warmUp.admit(request);
    return resultEvents(await this.path.thread.run('prometheus', request, signal));
  }

  @GrpcMethod('PeerService', 'Read')
  read(
    request: ReadRequest,
    _metadata: Metadata,
    call: ServerWritableStream<ReadRequest, ReadFrame>,
  ): Observable<never> {
    return serverStream(call, (signal) => servePeerRead(this.path, request, signal));
  }
}
