/** Relays the state of scrape targets from agents to gateways. */
import type { ChannelCredentials, Metadata, ServerUnaryCall } from '@grpc/grpc-js';
import { Controller, Module, type DynamicModule } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import { PACKAGE, packageDefinition } from '@ringwatch/contracts';
import type {
  ListTargetsReply,
  ListTargetsRequest,
  ReportTargetsReply,
  ReportTargetsRequest,
} from '@ringwatch/contracts/internal/targets';
import type { Clock } from '@ringwatch/kernel';
import { TargetDirectory } from '@ringwatch/scrape';
import type { ServiceProcess } from '@ringwatch/service';
import { UnaryClients } from '@ringwatch/service/nest';
import type { ClusterView } from './cluster/cluster-view.ts';
import { Reporters } from './ingest/reporters.ts';

interface TargetParts {
  readonly process: Pick<ServiceProcess, 'lifecycle'>;
  readonly view: ClusterView;
  readonly clock: Clock;
  /** For calls to other brokers. */
  readonly credentials: ChannelCredentials;
}

const PEER_TIMEOUT_MS = 2_000;

@Controller()
class TargetsController {
  constructor(
    private readonly directory: TargetDirectory,
    private readonly reporters: Reporters,
  ) {}

  @GrpcMethod('TargetService', 'ReportTargets')
  reportTargets(
    request: ReportTargetsRequest,
    _metadata: Metadata,
    call: ServerUnaryCall<unknown, unknown>,
  ): ReportTargetsReply {
    this.directory.store(request, this.reporters.ofCall(call).scope);
    return {};
  }

  @GrpcMethod('TargetService', 'ListTargets')
  listTargets(request: ListTargetsRequest): Promise<ListTargetsReply> {
    return this.directory.list(request);
  }
}

@Module({})
export class TargetsModule {
  static of({ process: { lifecycle }, view, clock, credentials }: TargetParts): DynamicModule {
    const rpc = { package: PACKAGE, packageDefinition, service: 'TargetService', method: 'ListTargets' };
    const clients = new UnaryClients({ ...rpc, credentials });
    lifecycle.on('close', 'targets', () => clients.close());
    const askOthers = (request: ListTargetsRequest): Promise<ListTargetsReply>[] =>
      view
        .read()
        .members.filter(({ id, state }) => id !== view.self && state !== 'down')
        .map(
          ({ addresses }) =>
            clients.call(
              addresses['grpc'] ?? '',
              request,
              AbortSignal.timeout(PEER_TIMEOUT_MS),
            ) as Promise<ListTargetsReply>,
        );
    return {
      module: TargetsModule,
      controllers: [TargetsController],
      providers: [{ provide: TargetDirectory, useValue: new TargetDirectory({ clock, askOthers }) }],
    };
  }
}
