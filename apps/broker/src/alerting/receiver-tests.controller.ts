import type { Metadata, ServerUnaryCall } from '@grpc/grpc-js';
import { Controller, Inject, UseGuards } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import { ClusterTests, GatewayTests, LeaderClient } from '@ringwatch/alerting-node';
import type { ProcessTest } from '@ringwatch/alerting';
import { ControlGroup } from '@ringwatch/cluster-node';
import type { TestReceiversReply, TestReceiversRequest } from '@ringwatch/contracts';
import { Lifecycle } from '@ringwatch/service';
import { EMPTY, fromEvent, Observable, takeUntil } from 'rxjs';
import { MemberGuard } from '../cluster/member-guard.ts';
import { cancellationOf } from '../query/server-stream.ts';

const TIMEOUT_MS = 25_000;

/** Serves the test of receivers. */
@Controller()
@UseGuards(MemberGuard)
export class ReceiverTestsController {
  constructor(
    @Inject(LeaderClient) private readonly leader: LeaderClient,
    @Inject(ClusterTests) private readonly cluster: ClusterTests,
    @Inject(GatewayTests) private readonly gateways: GatewayTests,
    @Inject(Lifecycle) private readonly lifecycle: Lifecycle,
    @Inject(ControlGroup) private readonly control: ControlGroup,
  ) {}

  @GrpcMethod('AlertService', 'TestReceivers')
  async testReceivers(
    request: TestReceiversRequest,
    _metadata: Metadata,
    call: ServerUnaryCall<unknown, unknown>,
  ): Promise<TestReceiversReply> {
    const limits = { timeoutMs: TIMEOUT_MS, signal: cancellationOf(call) };
    const forwarded = await this.leader.forward<TestReceiversReply>('TestReceivers', request, limits);
    return forwarded ?? this.cluster.run(request, limits.signal);
  }

  @GrpcMethod('AlertService', 'WatchReceiverTests')
  watchReceiverTests({ process }: Pick<ProcessTest, 'process'>): Observable<object> {
    const stopping = AbortSignal.any([this.lifecycle.signal, this.control.leaving]);
    if (stopping.aborted) return EMPTY;
    const tests = new Observable<object>((subscriber) =>
      this.gateways.watch({ process, send: (test) => subscriber.next(test) }),
    );
    return tests.pipe(takeUntil(fromEvent(stopping, 'abort')));
  }

  @GrpcMethod('AlertService', 'ReportReceiverTest')
  reportReceiverTest({ id, test }: { readonly id: number; readonly test?: ProcessTest }): object {
    if (test !== undefined) this.gateways.report(id, test);
    return {};
  }
}
