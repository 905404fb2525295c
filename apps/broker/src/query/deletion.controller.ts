import { Controller, UseGuards } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import type { Metadata, ServerUnaryCall } from '@grpc/grpc-js';
import { SeriesAdmin } from '@ringwatch/cluster-node';
import type { CleanTombstonesReply, DeleteSeriesReply, DeleteSeriesRequest } from '@ringwatch/contracts';
import { MemberGuard } from '../cluster/member-guard.ts';
import { Reporters } from '../ingest/reporters.ts';
import { cancellationOf } from './server-stream.ts';

/** The gRPC methods that delete series. */
@Controller()
@UseGuards(MemberGuard)
export class DeletionController {
  constructor(
    private readonly series: SeriesAdmin,
    private readonly reporters: Reporters,
  ) {}

  @GrpcMethod('DeletionService', 'DeleteSeries')
  deleteSeries(
    request: DeleteSeriesRequest,
    _metadata: Metadata,
    call: ServerUnaryCall<unknown, unknown>,
  ): Promise<DeleteSeriesReply> {
    const by = this.reporters.askerOf(call, request.by);
    return this.series.delete({ ...request, by }, cancellationOf(call));
  }

  @GrpcMethod('DeletionService', 'CleanTombstones')
  cleanTombstones(): Promise<CleanTombstonesReply> {
    return this.series.clean();
  }

  @GrpcMethod('PeerService', 'CleanTombstones')
  cleanLocalTombstones(): CleanTombstonesReply {
    return this.series.cleanLocally();
  }
}
