/** `/v1/session/…` of the embedded Consul. */
import { randomUUID } from 'node:crypto';
import { Fault } from '@ringwatch/kernel';
import {
  indexed,
  json,
  text,
  unsupported,
  waitOf,
  type ConsulRequest,
  type ConsulResponse,
} from './request.ts';
import type { EmbeddedConsul } from './embedded-consul.ts';
import { Fields } from './fields.ts';
import { durationMs } from './go-duration.ts';
import { NODE, NODE_CHECK } from './node-http.ts';
import type { Session } from './session-table.ts';

const TTL_MS_MIN = 10_000;
const TTL_MS_MAX = 86_400_000;
const LOCK_DELAY = '15s';
const LOCK_DELAY_MS_MAX = 60_000;
const SECONDS_BELOW = 1_000;

/** Returns undefined if the request matches none of these routes. */
export async function answerSession(
  consul: EmbeddedConsul,
  request: ConsulRequest,
  [area, action, id = '']: readonly string[],
): Promise<ConsulResponse | undefined> {
  if (area !== 'session') return undefined;
  switch (`${request.method} ${action}`) {
    case 'PUT create': {
      const session = sessionOf(Fields.in(request.body));
      await consul.change(({ sessions }) => sessions.add(session));
      return json(200, { ID: session.id });
    }
    case 'PUT destroy':
      if (id === '') throw new Fault('invalid_argument', 'Missing session');
      await consul.change((next) => next.endSession(id));
      return json(200, true);
    case 'PUT renew': {
      const { session } = await consul.waitFor(
        'sessions',
        (table) => ({ index: table.index, session: table.get(id) }),
        {},
      );
      if (session === undefined) return text(404, `Session id '${id}' not found`);
      if (session.ttlMs !== undefined) consul.renew({ kind: 'session', id, afterMs: session.ttlMs });
      return json(200, [itemOf(session)]);
    }
    case 'GET info':
    case 'GET node':
    case 'GET list': {
      const { index, all } = await consul.waitFor(
        'sessions',
        ({ index, all }) => ({ index, all }),
        waitOf(request),
      );
      const isAsked = (session: Session): boolean =>
        action === 'list' || (action === 'node' ? id === NODE : id === session.id);
      return indexed(json(200, all.filter(isAsked).map(itemOf)), index);
    }
  }
  return undefined;
}

/** @throws {Fault} `invalid_argument` for input that Consul rejects. */
function sessionOf(fields: Fields): Omit<Session, 'createIndex'> {
  const behavior = fields.text('Behavior') || 'release';
  if ((fields.text('Node') || NODE) !== NODE)
    throw new Fault('failed_precondition', 'Missing node registration');
  if (behavior !== 'release' && behavior !== 'delete')
    throw new Fault('invalid_argument', `Invalid Behavior setting '${behavior}'`);
  const checks = [...fields.texts('Checks'), ...fields.texts('NodeChecks')];
  if (checks.some((name) => name !== NODE_CHECK)) throw unsupported('sessions with service checks');
  const ttl = fields.text('TTL');
  const ttlMs = ttl === '' ? undefined : durationMs('Session TTL', ttl);
  if (ttlMs !== undefined && (ttlMs < TTL_MS_MIN || ttlMs > TTL_MS_MAX))
    throw new Fault(
      'failed_precondition',
      `Invalid Session TTL '${ttlMs * 1e6}', must be between [10s=24h0m0s]`,
    );
  return {
    id: randomUUID(),
    name: fields.text('Name'),
    ttl,
    ...(ttlMs !== undefined && { ttlMs }),
    lockDelayMs: Math.min(lockDelayOf(fields.raw('LockDelay')), LOCK_DELAY_MS_MAX),
    behavior,
  };
}

/** As in Consul, a small number means seconds and a large number means nanoseconds. */
function lockDelayOf(value: unknown = LOCK_DELAY): number {
  const isSeconds = typeof value === 'number' && value < SECONDS_BELOW;
  return durationMs('lock delay', isSeconds ? `${value}s` : value);
}

function itemOf({ id, name, ttl, lockDelayMs, behavior, createIndex }: Session): object {
  return {
    ID: id,
    Name: name,
    Node: NODE,
    LockDelay: lockDelayMs * 1e6,
    Behavior: behavior,
    TTL: ttl,
    NodeChecks: [NODE_CHECK],
    ServiceChecks: null,
    CreateIndex: createIndex,
    ModifyIndex: createIndex,
  };
}
