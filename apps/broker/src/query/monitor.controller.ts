import { Controller, Inject, UseGuards } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import type { Metadata, ServerUnaryCall, ServerWritableStream } from '@grpc/grpc-js';
import { ClusterLoads, ControlGroup } from '@ringwatch/cluster-node';
import type * as wire from '@ringwatch/contracts';
import { ReporterLimits } from '@ringwatch/ingest';
import { Monitor, serveSubscription, SubscriptionLimit, type SubscriptionSource } from '@ringwatch/query';
import { Lifecycle } from '@ringwatch/service';
import { Observable } from 'rxjs';
import { ClusterView } from '../cluster/cluster-view.ts';
import { MemberGuard } from '../cluster/member-guard.ts';
import { Reporters } from '../ingest/reporters.ts';
import { HostAdmin } from './host-admin.ts';
import { cancellationOf } from './server-stream.ts';

type UnaryCall = ServerUnaryCall<unknown, unknown>;

/** The injection token of the {@link SubscriptionSource}. */
export const SUBSCRIPTION_SOURCE = Symbol('SubscriptionSource');

/** The gRPC methods for queries and subscriptions. */
@Controller()
@UseGuards(MemberGuard)
export class MonitorController {
  readonly #subscriptions = new SubscriptionLimit();
  readonly #sampleSubscriptions = new SubscriptionLimit('samples');

  constructor(
    private readonly monitor: Monitor,
    private readonly hosts: HostAdmin,
    private readonly cluster: ClusterView,
    @Inject(ClusterLoads) private readonly loads: ClusterLoads,
    @Inject(SUBSCRIPTION_SOURCE) private readonly source: SubscriptionSource,
    private readonly lifecycle: Lifecycle,
    @Inject(ControlGroup) private readonly control: ControlGroup,
    private readonly limits: ReporterLimits,
    private readonly reporters: Reporters,
  ) {}

  @GrpcMethod('MonitorService', 'GetMetrics')
  getMetrics(
    request: wire.GetMetricsRequest,
    _metadata: Metadata,
    call: UnaryCall,
  ): Promise<wire.GetMetricsReply> {
    this.reporters.checkQuery(call, [request.hostId]);
    return this.monitor.getMetrics(this.reporters.attribute(request, call), cancellationOf(call));
  }

  @GrpcMethod('MonitorService', 'AggregateHosts')
  aggregateHosts(
    request: wire.AggregateHostsRequest,
    _metadata: Metadata,
    call: UnaryCall,
  ): Promise<wire.AggregateHostsReply> {
    return this.monitor.aggregateHosts(this.reporters.attribute(request, call), cancellationOf(call));
  }

  @GrpcMethod('MonitorService', 'TopHosts')
  topHosts(request: wire.TopHostsRequest, _metadata: Metadata, call: UnaryCall): Promise<wire.TopHostsReply> {
    return this.monitor.topHosts(this.reporters.attribute(request, call), cancellationOf(call));
  }

  @GrpcMethod('MonitorService', 'ListHosts')
  listHosts(
    request: wire.ListHostsRequest,
    _metadata: Metadata,
    call: UnaryCall,
  ): Promise<wire.ListHostsReply> {
    return this.monitor.listHosts(this.reporters.attribute(request, call), cancellationOf(call));
  }

  @GrpcMethod('MonitorService', 'GetHost')
  getHost(request: wire.GetHostRequest, _metadata: Metadata, call: UnaryCall): Promise<wire.Host> {
    return this.monitor.getHost(request, cancellationOf(call));
  }

  @GrpcMethod('MonitorService', 'GetLatest')
  getLatest(
    request: wire.GetLatestRequest,
    _metadata: Metadata,
    call: UnaryCall,
  ): Promise<wire.GetLatestReply> {
    this.reporters.checkQuery(call, request.hostIds);
    return this.monitor.getLatest(this.reporters.attribute(request, call), cancellationOf(call));
  }

  @GrpcMethod('MonitorService', 'DeleteHost')
  deleteHost(
    request: wire.DeleteHostRequest,
    _metadata: Metadata,
    call: ServerUnaryCall<wire.DeleteHostRequest, wire.DeleteHostReply>,
  ): Promise<wire.DeleteHostReply> {
    return this.hosts.deleteHost({ ...request, by: this.reporters.askerOf(call, request.by) });
  }

  @GrpcMethod('RetirementService', 'RetireHost')
  retireHost(
    request: wire.RetireHostRequest,
    _metadata: Metadata,
    call: UnaryCall,
  ): Promise<wire.RetireHostReply> {
    return this.hosts.retireHost(request.hostId, this.reporters.askerOf(call, request.by));
  }

  @GrpcMethod('RetirementService', 'RetireSelf')
  retireSelf(
    request: wire.RetireSelfRequest,
    _metadata: Metadata,
    call: UnaryCall,
  ): Promise<wire.RetireHostReply> {
    return this.hosts.retireSelf(request, this.reporters.ofCall(call));
  }

  @GrpcMethod('MonitorService', 'GetCluster')
  async getCluster({ consistent, withLoad }: wire.GetClusterRequest): Promise<wire.Cluster> {
    const load = withLoad === true ? await this.loads.read() : undefined;
    return { ...(consistent ? await this.cluster.readConsistent() : this.cluster.read()), load };
  }

  @GrpcMethod('MonitorService', 'GetClientUses')
  getClientUses(): wire.GetClientUsesReply {
    return { uses: this.limits.uses() };
  }

  /** Writes events directly to the call, because an observable does not support backpressure. */
  @GrpcMethod('MonitorService', 'Subscribe')
  subscribe(
    request: wire.SubscribeRequest,
    _metadata: Metadata,
    call: ServerWritableStream<wire.SubscribeRequest, wire.SubscribeEvent>,
  ): Observable<never> {
    return new Observable((subscriber) => {
      const over = AbortSignal.any([this.lifecycle.signal, this.control.leaving]);
      const client = this.reporters.clientOf(call, request.samples?.client).id;
      // Relays pass the filter on to other brokers.
      const samples = request.samples && { ...request.samples, client };
      const serve = (): Promise<void> => serveSubscription({ ...request, samples }, call, this.source, over);
      const limit = request.samples === undefined ? this.#subscriptions : this.#sampleSubscriptions;
      limit.hold(client, serve).then(
        () => subscriber.complete(),
        (error: unknown) => subscriber.error(error),
      );
    });
  }
}
