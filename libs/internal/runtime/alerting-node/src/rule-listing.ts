/**
 * Serves `GetRules` from the evaluating broker, or from the committed alerts if that broker is unreachable.
 */
import { promisify } from 'node:util';
import { constants, gzip } from 'node:zlib';
import { HostScope, PATTERNS_MAX } from '@ringwatch/access';
import {
  encodeRules,
  LISTING_BYTES_MAX,
  type AlertRoutes,
  type RuleEvaluator,
  type SilenceIndex,
} from '@ringwatch/alerting';
import { MESSAGE_BYTES_MAX } from '@ringwatch/broker-client';
import type { GetRulesReply, GetRulesRequest } from '@ringwatch/contracts';
import { Fault, type Clock } from '@ringwatch/kernel';
import type { LeaderClient } from './leader-client.ts';

/**
 * Clients fail over after 1 s. A shorter timeout lets this broker respond with the committed alerts first.
 */
const FORWARD_TIMEOUT_MS = 700;
/** A client that accepts a large listing has a longer deadline. */
const LARGE_FORWARD_TIMEOUT_MS = 6_000;
const GZIP_LENGTH_MIN = 256 * 1024;
/** Leaves capacity in the message for the warnings. */
const DATA_BYTES_MAX = MESSAGE_BYTES_MAX - 4_096;

const TURNED_OFF =
  'rule evaluation is turned off on this broker by --no-evaluate-rules (RINGWATCH_EVALUATE_RULES=false)';
const NOT_EVALUATING =
  'the broker that evaluates rules is unreachable; alerts are as last committed, and rule health is unknown';

export interface ListingParts {
  /** Undefined if evaluation is turned off. */
  readonly evaluator: RuleEvaluator | undefined;
  readonly source: { readonly isValidating: boolean };
  readonly leader: LeaderClient;
  readonly silences: SilenceIndex;
  readonly routes: AlertRoutes;
  readonly clock: Clock;
}

export class RuleListing {
  constructor(private readonly parts: ListingParts) {}

  async getRules(request: GetRulesRequest, signal: AbortSignal): Promise<GetRulesReply> {
    const patterns = request.onlyHosts?.patterns ?? ['*'];
    if (patterns.length > PATTERNS_MAX) {
      const detail = `the request has ${patterns.length} host patterns, and the limit is ${PATTERNS_MAX}`;
      throw new Fault('invalid_argument', detail);
    }

    const timeoutMs = request.acceptsGzip === true ? LARGE_FORWARD_TIMEOUT_MS : FORWARD_TIMEOUT_MS;
    const forwarded = await this.parts.leader
      .forward<GetRulesReply>('GetRules', request, { timeoutMs, signal })
      .catch(() => undefined);
    if (forwarded !== undefined) return forwarded;
    const scope = new HostScope(patterns);
    if (request.acceptsGzip === true) {
      const { data, warnings } = await this.#listLocally(request, scope, LISTING_BYTES_MAX);
      if (data.length < GZIP_LENGTH_MIN) return { data, warnings };
      const gzipData = await promisify(gzip)(data, { level: constants.Z_BEST_SPEED });
      if (gzipData.length <= DATA_BYTES_MAX) return { data: '', gzipData, warnings };
    }
    return this.#listLocally(request, scope, DATA_BYTES_MAX);
  }

  async #listLocally(
    { isOverview, omitsAlerts }: GetRulesRequest,
    scope: HostScope,
    bytesMax: number,
  ): Promise<GetRulesReply> {
    const { evaluator, silences, routes, clock } = this.parts;
    const mayRead = scope.isAll ? undefined : (hostId: string): boolean => scope.has(hostId);
    const options = {
      mayRead,
      bytesMax,
      clock,
      omitsAlerts,
      routes,
      overview: isOverview ? silences : undefined,
    };
    const statuses = evaluator?.statuses ?? [];
    const { isValidating } = this.parts.source;
    const { data, omitted, omittedRules } = await encodeRules(statuses, options);
    if (evaluator === undefined) return { data, warnings: [TURNED_OFF] };
    const warnings = [
      !evaluator.isEvaluating && NOT_EVALUATING,
      isValidating && 'the broker is still validating rules, so some are missing or outdated',
      omittedRules > 0 &&
        `${omittedRules} rules are omitted, inactive rules first; "ringwatch rules list" shows all`,
      omitted > 0 && `${omitted} alerts are omitted: the response is limited to ${bytesMax} bytes`,
    ];
    return { data, warnings: warnings.filter((warning) => warning !== false) };
  }
}
