/**
 * Serves `GetRules` from the evaluating broker, or from the committed alerts if that broker is unreachable.
 */
import { Metadata, type ChannelCredentials } from '@grpc/grpc-js';
import { HostScope, PATTERNS_MAX } from '@ringwatch/access';
import { encodeRules, NOT_DURABLE, type RuleEvaluator } from '@ringwatch/alerting';
import { CHANNEL_OPTIONS, MESSAGE_BYTES_MAX } from '@ringwatch/broker-client';
import { ALERTING_VERSION } from '@ringwatch/cluster';
import type { ControlGroup } from '@ringwatch/cluster-node';
import { MonitorServiceClient, type GetRulesReply, type GetRulesRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';

/**
 * Clients fail over after 1 s. A shorter timeout lets this broker respond with the committed alerts first.
 */
const FORWARD_TIMEOUT_MS = 700;
/** Leaves capacity in the message for the warnings. */
const DATA_BYTES_MAX = MESSAGE_BYTES_MAX - 4_096;

const TURNED_OFF = 'rule evaluation is turned off on this broker (--no-evaluate-rules)';
const NOT_EVALUATING =
  'the broker that evaluates rules is unreachable; alerts are as last committed, and rule health is unknown';

export class RuleListing {
  #leader: { readonly address: string; readonly client: MonitorServiceClient } | undefined;

  /** @param evaluator undefined if evaluation is turned off. */
  constructor(
    private readonly evaluator: RuleEvaluator | undefined,
    private readonly control: ControlGroup,
    private readonly credentials: ChannelCredentials,
  ) {}

  async getRules(request: GetRulesRequest, signal: AbortSignal): Promise<GetRulesReply> {
    const patterns = request.onlyHosts?.patterns ?? ['*'];
    if (patterns.length > PATTERNS_MAX) {
      const detail = `the request has ${patterns.length} host patterns, and the limit is ${PATTERNS_MAX}`;
      throw new Fault('invalid_argument', detail);
    }
    const address = request.isLocal ? undefined : this.control.remoteLeader?.addresses.grpc;
    const forwarded = address === undefined ? undefined : await this.#forward(address, request, signal);
    return forwarded ?? this.#listLocally(new HostScope(patterns));
  }

  close(): void {
    this.#leader?.client.close();
  }

  #listLocally(scope: HostScope): GetRulesReply {
    const { evaluator, control } = this;
    const mayRead = scope.isAll ? undefined : (hostId: string): boolean => scope.has(hostId);
    const { data, omitted, omittedRules } = encodeRules(evaluator?.statuses ?? [], {
      mayRead,
      bytesMax: DATA_BYTES_MAX,
    });
    if (evaluator === undefined) return { data, warnings: [TURNED_OFF] };
    const warnings = [
      !evaluator.isEvaluating && NOT_EVALUATING,
      control.state.clusterVersion < ALERTING_VERSION && NOT_DURABLE,
      omittedRules > 0 &&
        `${omittedRules} rules are omitted, inactive rules first; "ringwatch rules list" shows all`,
      omitted > 0 && `${omitted} alerts are omitted: the response is limited to ${MESSAGE_BYTES_MAX} bytes`,
    ];
    return { data, warnings: warnings.filter((warning) => warning !== false) };
  }

  /** Resolves with undefined if the call fails. */
  #forward(
    address: string,
    request: GetRulesRequest,
    signal: AbortSignal,
  ): Promise<GetRulesReply | undefined> {
    if (this.#leader?.address !== address) {
      this.close();
      this.#leader = {
        address,
        client: new MonitorServiceClient(address, this.credentials, CHANNEL_OPTIONS),
      };
    }
    const { client } = this.#leader;
    const options = { deadline: Date.now() + FORWARD_TIMEOUT_MS };
    return new Promise((resolve) => {
      const call = client.getRules({ ...request, isLocal: true }, new Metadata(), options, (error, reply) =>
        resolve(error === null ? reply : undefined),
      );
      signal.addEventListener('abort', () => call.cancel(), { once: true });
    });
  }
}
