/** Connects both sides of `RuleService.RunQuery` to this broker's peers and query thread. */
import type { MethodDefinition } from '@grpc/grpc-js';
import type { RulePeers, RuleQuery, RuleQueryResult, RunRuleQuery } from '@ringwatch/alerting';
import { peerStream } from '@ringwatch/broker-client/internal';
import type { ControlGroup, PeerChannels } from '@ringwatch/cluster-node';
import { rulePeersOf } from '@ringwatch/cluster';
import { PACKAGE, packageDefinition, type ReadFrame } from '@ringwatch/contracts';
import { Fault, type Clock } from '@ringwatch/kernel';
import { callRuleQuery, serveRuleQuery } from '@ringwatch/query';

export interface RunQueryRequest {
  readonly memberId: string;
  readonly query: Buffer;
}

export interface PeerQueriesOptions {
  /** This broker's member id. */
  readonly self: string;
  readonly control: ControlGroup;
  readonly channels: PeerChannels;
  /** Adds this broker's settings to a query. */
  readonly withSettings: (query: RuleQuery) => RuleQuery;
  readonly run: RunRuleQuery;
  /** False for a broker that is slow, cold or silent. Default: true. */
  readonly servesQuickly?: (node: number) => boolean;
  readonly clock: Clock;
}

const RUN_QUERY = packageDefinition[`${PACKAGE}.RuleService`]?.['RunQuery'] as MethodDefinition<
  RunQueryRequest,
  ReadFrame
>;

export class PeerQueries implements RulePeers {
  /** The queries that this broker has received. */
  served = 0;

  constructor(private readonly options: PeerQueriesOptions) {}

  available(): readonly string[] {
    const { control, self, servesQuickly = () => true } = this.options;
    const { members } = control.state;
    return rulePeersOf(control.state, self).filter((id) => servesQuickly(members.get(id)?.nodeId ?? 0));
  }

  async query(memberId: string, request: RuleQuery, signal: AbortSignal): Promise<RuleQueryResult> {
    const { control, channels, withSettings, clock } = this.options;
    const address = control.state.members.get(memberId)?.addresses.grpc;
    if (address === undefined) throw new Fault('unavailable', `the member ${memberId} has left the cluster`);
    const { path, requestSerialize, responseDeserialize } = RUN_QUERY;
    const client = channels.clientOf(address);
    const call = (query: Buffer, until: AbortSignal): AsyncIterable<ReadFrame> =>
      peerStream(
        address,
        () =>
          client.makeServerStreamRequest(path, requestSerialize, responseDeserialize, { memberId, query }),
        until,
      );
    return callRuleQuery(call, withSettings(request), clock, signal);
  }

  async *serve({ memberId, query }: RunQueryRequest, signal: AbortSignal): AsyncGenerator<ReadFrame> {
    const { self, run, clock } = this.options;
    if (memberId !== self)
      throw new Fault(
        'invalid_argument',
        `cannot run a rule query for the member "${memberId}": this broker is ${self}`,
      );
    this.served++;
    yield* serveRuleQuery(run, query, clock, signal);
  }
}
