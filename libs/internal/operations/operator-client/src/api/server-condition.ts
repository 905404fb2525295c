/**
 * Judges from a server's responses whether another server could do better. Backpressure and quotas never
 * count against a server, because every other server would respond alike.
 */
import { lacksLeader } from './election-wait.ts';
import { tryParseJson, type HttpResponse } from './http-request.ts';

/** A lower number is better. A `silent` address may have a server, and an `absent` one has none. */
export const CONDITION = { serving: 0, impaired: 1, cutOff: 2, silent: 3, absent: 4 } as const;
export type Condition = (typeof CONDITION)[keyof typeof CONDITION];

/**
 * - `final`: a result, or an error that does not depend on the server.
 * - `refused`: the server cannot serve, and the request had no effect.
 * - `unserved`: the server cannot serve, and a write may have taken effect.
 * - `unclear`: an error or a partial result without a coded cause, as the Prometheus API returns them.
 */
export type Verdict = 'final' | 'refused' | 'unserved' | 'unclear';

/** Errors that prove that no server is at an address. A slow broker or a TLS mismatch causes others. */
const NO_SERVER = new Set(['ECONNREFUSED', 'EHOSTUNREACH', 'ENETUNREACH', 'ENOTFOUND', 'EAI_AGAIN']);
/** The readiness checks of a server's contact with the cluster. */
const CONTACT_CHECKS = ['start', 'cluster', 'partitions', 'brokers'];
const CUT_OFF_REASONS = new Set([
  'access_rules_stale',
  'behind',
  'broker_silent',
  'config_sync_unavailable',
  'consul_unreachable',
  'draining',
  'group_stopped',
  'leaving_cluster',
  'no_broker_yet',
  'no_brokers',
  'no_healthy_broker',
  'partition_unavailable',
  'partition_unreachable',
  'peer_silent',
  'redis_unavailable',
  'starting',
]);
const CUT_OFF_CAUSES = new Set(['unreachable', 'behind']);
const UNAVAILABLE_STATUSES = new Set([502, 503, 504]);

interface Body {
  readonly status?: unknown;
  readonly reason?: string;
  readonly checks?: Readonly<Record<string, { readonly state: string }>>;
  readonly gaps?: readonly { readonly cause?: string }[];
}

/** @param response the response of `/readyz`. */
export function judgeReadiness(response: HttpResponse): Condition {
  const { status, checks } = parseBody(response);
  // A proxy without a server behind it responds with a page of its own.
  if (checks === undefined && UNAVAILABLE_STATUSES.has(response.status)) return CONDITION.cutOff;
  const states = CONTACT_CHECKS.map((name) => checks?.[name]?.state);
  if (status === 'draining' || states.includes('failed')) return CONDITION.cutOff;
  return states.includes('degraded') ? CONDITION.impaired : CONDITION.serving;
}

export function judgeProbeError({ code = '' }: NodeJS.ErrnoException): Condition {
  return NO_SERVER.has(code) ? CONDITION.absent : CONDITION.silent;
}

export function judgeResponse(response: HttpResponse): Verdict {
  if (lacksLeader(response)) return 'refused';
  if (UNAVAILABLE_STATUSES.has(response.status))
    return CUT_OFF_REASONS.has(parseBody(response).reason ?? '') ? 'unserved' : 'unclear';
  // The searches spare a complete response, which may be large, a second parse.
  if (response.bytes.includes('"partial":true')) {
    const { gaps = [] } = parseBody(response);
    return gaps.some(({ cause = '' }) => CUT_OFF_CAUSES.has(cause)) ? 'unserved' : 'unclear';
  }
  return response.bytes.includes('"warnings":["') ? 'unclear' : 'final';
}

/** A request without a connection had no effect. Node aggregates the connect errors of a name's addresses. */
export function judgeFailure({ cause }: Error): Verdict {
  const { syscall } = (cause ?? {}) as NodeJS.ErrnoException;
  const wasNeverSent = cause instanceof AggregateError || syscall === 'connect' || syscall === 'getaddrinfo';
  return wasNeverSent ? 'refused' : 'unserved';
}

function parseBody({ text }: HttpResponse): Body {
  return tryParseJson(text) ?? {};
}
