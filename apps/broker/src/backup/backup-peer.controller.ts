import type { Metadata, ServerWritableStream } from '@grpc/grpc-js';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import { ClusterRollups, Snapshots } from '@ringwatch/cluster-node';
import type { CopyReplicasRequest, MergeRollupsRequest, ReplicaCopyFrame } from '@ringwatch/contracts';
import { checkHostId, LIMITS_CEILING } from '@ringwatch/metrics';
import type { Observable } from 'rxjs';
import { serverStream } from '../query/server-stream.ts';

/** Serves other brokers that save a snapshot or restore a backup. */
@Controller()
export class BackupPeerController {
  constructor(
    @Inject(Snapshots) private readonly snapshots: Snapshots,
    @Inject(ClusterRollups) private readonly rollups: ClusterRollups,
  ) {}

  @GrpcMethod('PeerService', 'CopyReplicas')
  copyReplicas(
    request: CopyReplicasRequest,
    _metadata: Metadata,
    call: ServerWritableStream<CopyReplicasRequest, ReplicaCopyFrame>,
  ): Observable<never> {
    return serverStream(call, () => this.snapshots.serve(request));
  }

  @GrpcMethod('PeerService', 'MergeRollups')
  async mergeRollups({ hostId, records }: MergeRollupsRequest): Promise<object> {
    const fault = checkHostId(hostId, LIMITS_CEILING);
    if (fault !== undefined) throw fault;
    await this.rollups.mergeHere(hostId, records);
    return {};
  }
}
