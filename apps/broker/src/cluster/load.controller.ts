import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import { ClusterLoads } from '@ringwatch/cluster-node';
import type { BrokerLoad } from '@ringwatch/contracts';

/** Reports this broker's load to the broker that serves a cluster status or a plan. */
@Controller()
export class LoadController {
  constructor(@Inject(ClusterLoads) private readonly loads: ClusterLoads) {}

  @GrpcMethod('PeerService', 'GetLoad')
  getLoad(): BrokerLoad {
    return this.loads.readOwn();
  }
}
