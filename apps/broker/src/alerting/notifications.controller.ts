import type { Metadata, ServerUnaryCall } from '@grpc/grpc-js';
import { Controller, Inject, UseGuards } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import { LeaderClient } from '@ringwatch/alerting-node';
import { HostScope } from '@ringwatch/access';
import { Notifier, SilenceAdmin } from '@ringwatch/alerting';
import type { ChangeSilenceRequest, ListSilencesRequest, SilencesReply } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { MemberGuard } from '../cluster/member-guard.ts';
import { cancellationOf } from '../query/server-stream.ts';

type Call = ServerUnaryCall<unknown, unknown>;

const TIMEOUTS_MS = { list: 1_000, change: 5_000 };
const OUTDATED =
  'the broker that evaluates rules is unreachable or not upgraded; the latest silences may be missing';

/** Serves silences, recent deliveries and the list of Alertmanagers. */
@Controller()
@UseGuards(MemberGuard)
export class NotificationsController {
  constructor(
    @Inject(LeaderClient) private readonly leader: LeaderClient,
    @Inject(SilenceAdmin) private readonly silences: SilenceAdmin,
    @Inject(Notifier) private readonly notifier: Notifier,
  ) {}

  @GrpcMethod('AlertService', 'ListSilences')
  async listSilences(request: ListSilencesRequest, _metadata: Metadata, call: Call): Promise<SilencesReply> {
    const limits = { timeoutMs: TIMEOUTS_MS.list, signal: cancellationOf(call) };
    const listLocally = (warnings: string[]): SilencesReply => ({
      silences: this.silences.list(new HostScope(request.hosts)),
      warnings,
    });
    const forwarded = await this.leader
      .forward<SilencesReply>('ListSilences', request, limits)
      .catch(() => listLocally([OUTDATED]));
    return forwarded ?? listLocally([]);
  }

  @GrpcMethod('AlertService', 'ChangeSilence')
  async changeSilence(
    request: ChangeSilenceRequest,
    _metadata: Metadata,
    call: Call,
  ): Promise<SilencesReply> {
    const { change, hosts, by, client } = request;
    if (change === undefined) throw new Fault('invalid_argument', 'the request has no change');
    const limits = { timeoutMs: TIMEOUTS_MS.change, signal: cancellationOf(call) };
    const forwarded = await this.leader.forward<SilencesReply>('ChangeSilence', request, limits);
    if (forwarded !== undefined) return forwarded;
    const silence =
      change.$case === 'create'
        ? await this.silences.create(change.value, by, client)
        : await this.silences.expire(change.value, new HostScope(hosts), by);
    return { silences: [silence], warnings: [] };
  }

  @GrpcMethod('AlertService', 'ListDeliveries')
  async listDeliveries(
    request: { readonly isLocal: boolean },
    _metadata: Metadata,
    call: Call,
  ): Promise<object> {
    const limits = { timeoutMs: TIMEOUTS_MS.list, signal: cancellationOf(call) };
    const forwarded = await this.leader
      .forward<object>('ListDeliveries', request, limits)
      .catch(() => undefined);
    return forwarded ?? { messages: this.notifier.recentMessages };
  }

  @GrpcMethod('AlertService', 'ListAlertmanagers')
  listAlertmanagers(): { readonly urls: readonly string[] } {
    return { urls: this.notifier.alertmanagerUrls };
  }
}
