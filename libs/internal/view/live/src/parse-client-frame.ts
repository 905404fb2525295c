/**
 * Parses a client's WebSocket message. Unknown fields, types and versions are refused, because ignoring a
 * misspelt filter would show the wrong hosts.
 */
import { Fault } from '@ringwatch/kernel';
import { parseJson } from '@ringwatch/kernel/text';
import type { ClientFrame, HostFilter, MetricFilter, Position, SubscribeFrame } from './frame.ts';
import {
  EVERY_MS_MAX,
  FILTER_LABELS_MAX,
  FRAME_SIZE_MAX,
  LIVE_VERSION,
  LOG_ID_LENGTH_MAX,
  PATTERN_LENGTH_MAX,
  PATTERNS_MAX,
  POSITION_INDEXES_MAX,
  SUBSCRIPTION_ID_LENGTH_MAX,
} from './limits.ts';

type Json = Readonly<Record<string, unknown>>;

const JSON_OPTIONS = { source: 'the frame', reason: 'frame_malformed', allowsProtoKey: true };

const PARSERS: { readonly [Type in ClientFrame['type']]: (frame: Json) => ClientFrame & { type: Type } } = {
  subscribe: subscribeOf,
  unsubscribe: (frame) => {
    onlyFields(frame, 'frame', ['v', 'type', 'id']);
    return { type: 'unsubscribe', id: idOf(frame) };
  },
  ping: (frame) => {
    onlyFields(frame, 'frame', ['v', 'type', 'nonce']);
    return { type: 'ping', ...(frame['nonce'] !== undefined && { nonce: nonceOf(frame['nonce']) }) };
  },
};

/** The frame types that {@link parseClientFrame} accepts. */
export const CLIENT_FRAME_TYPES = Object.keys(PARSERS) as readonly ClientFrame['type'][];

/**
 * @throws {Fault} `invalid_argument` with reason `frame_too_large`, `frame_malformed`, `frame_version`,
 * `frame_unknown_type`, `frame_unknown_field`, `too_many_patterns` or `pattern_too_long`.
 */
export function parseClientFrame(text: string): ClientFrame {
  return readFrame(text, (json) => parseJson(json, JSON_OPTIONS));
}

/** Like {@link parseClientFrame}, for a frame that this process encoded. A page then needs no JSON parser. */
export function parseOwnFrame(text: string): ClientFrame {
  return readFrame(text, JSON.parse);
}

function readFrame(text: string, parse: (json: string) => unknown): ClientFrame {
  if (text.length > FRAME_SIZE_MAX)
    throw refuse('frame_too_large', `the frame exceeds ${FRAME_SIZE_MAX} bytes`);
  const frame = objectOf(parse(text), 'frame');
  if (frame['v'] !== LIVE_VERSION) throw refuse('frame_version', `v must be ${LIVE_VERSION}`);
  const type = CLIENT_FRAME_TYPES.find((known) => known === frame['type']);
  if (type === undefined) throw refuse('frame_unknown_type', 'type must be subscribe, unsubscribe or ping');
  return PARSERS[type](frame);
}

function subscribeOf(frame: Json): SubscribeFrame {
  onlyFields(frame, 'frame', [
    'v',
    'type',
    'id',
    'hosts',
    'metrics',
    'resumable',
    'from',
    'everyMs',
    'samples',
  ]);
  const samples = flagOf(frame, 'samples');
  if (samples && (frame['everyMs'] ?? 0) !== 0)
    throw refuse('frame_malformed', 'everyMs does not apply to samples; omit it');
  return {
    type: 'subscribe',
    id: idOf(frame),
    ...(frame['hosts'] !== undefined && { hosts: hostsOf(objectOf(frame['hosts'], 'hosts')) }),
    ...(frame['metrics'] !== undefined && { metrics: metricsOf(objectOf(frame['metrics'], 'metrics')) }),
    ...(samples && { samples }),
    ...(flagOf(frame, 'resumable') && { resumable: true }),
    ...(frame['from'] !== undefined && { from: positionOf(objectOf(frame['from'], 'from')) }),
    ...(frame['everyMs'] !== undefined && { everyMs: everyMsOf(frame['everyMs']) }),
  };
}

function flagOf(frame: Json, field: string): boolean {
  const value = frame[field];
  if (value === undefined || typeof value === 'boolean') return value === true;
  throw refuse('frame_malformed', `${field} must be true or false`);
}

function positionOf(position: Json): Position {
  onlyFields(position, 'from', ['logId', 'indexes']);
  const { logId, indexes } = position;
  if (typeof logId !== 'string' || logId.length === 0 || logId.length > LOG_ID_LENGTH_MAX)
    throw refuse('frame_malformed', `from.logId must be a string of 1 to ${LOG_ID_LENGTH_MAX} characters`);
  if (!Array.isArray(indexes) || indexes.length > POSITION_INDEXES_MAX || !indexes.every(isCount)) {
    const detail = `from.indexes must be a list of at most ${POSITION_INDEXES_MAX} non-negative integers`;
    throw refuse('frame_malformed', detail);
  }
  return { logId, indexes };
}

function everyMsOf(value: unknown): number {
  if (isCount(value) && value <= EVERY_MS_MAX) return value;
  throw refuse('frame_malformed', `everyMs must be an integer from 0 to ${EVERY_MS_MAX}`);
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

function hostsOf(filter: Json): HostFilter {
  onlyFields(filter, 'hosts', ['ids', 'globs', 'labels']);
  const patterns = listsOf(filter, 'hosts', ['ids', 'globs']);
  if (filter['labels'] === undefined) return patterns;
  const labels = Object.entries(objectOf(filter['labels'], 'hosts.labels'));
  if (labels.length > FILTER_LABELS_MAX) {
    throw refuse(
      'too_many_patterns',
      `hosts.labels has ${labels.length} labels (limit ${FILTER_LABELS_MAX})`,
    );
  }
  for (const [name, value] of labels) {
    patternOf(name, 'hosts.labels');
    patternOf(value, `hosts.labels.${name}`);
  }
  return { ...patterns, labels: Object.fromEntries(labels) as Record<string, string> };
}

function metricsOf(filter: Json): MetricFilter {
  onlyFields(filter, 'metrics', ['names', 'globs', 'series']);
  return listsOf(filter, 'metrics', ['names', 'globs', 'series']);
}

/** Parses the pattern lists of a filter. PATTERNS_MAX applies to their total length. */
function listsOf(filter: Json, where: string, fields: readonly string[]): Record<string, readonly string[]> {
  const lists: Record<string, readonly string[]> = {};
  let count = 0;
  for (const field of fields) {
    const list = filter[field];
    if (list === undefined) continue;
    if (!Array.isArray(list)) throw refuse('frame_malformed', `${where}.${field} must be a list of strings`);
    count += list.length;
    if (count > PATTERNS_MAX)
      throw refuse('too_many_patterns', `${where} has more than ${PATTERNS_MAX} patterns`);
    lists[field] = list.map((pattern: unknown) => patternOf(pattern, `${where}.${field}`));
  }
  return lists;
}

function patternOf(value: unknown, where: string): string {
  if (typeof value !== 'string') throw refuse('frame_malformed', `${where}: a pattern must be a string`);
  if (value.length <= PATTERN_LENGTH_MAX) return value;
  throw refuse('pattern_too_long', `${where}: a pattern exceeds ${PATTERN_LENGTH_MAX} characters`);
}

function idOf(frame: Json): string {
  const id = frame['id'];
  if (typeof id === 'string' && id.length > 0 && id.length <= SUBSCRIPTION_ID_LENGTH_MAX) return id;
  throw refuse('frame_malformed', `id must be a string of 1 to ${SUBSCRIPTION_ID_LENGTH_MAX} characters`);
}

function nonceOf(value: unknown): number {
  if (Number.isSafeInteger(value)) return value as number;
  throw refuse('frame_malformed', 'nonce must be an integer');
}

function objectOf(value: unknown, where: string): Json {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Json;
  throw refuse('frame_malformed', `${where} must be an object`);
}

function onlyFields(value: Json, where: string, allowed: readonly string[]): void {
  for (const field of Object.keys(value)) {
    if (allowed.includes(field)) continue;
    throw refuse('frame_unknown_field', `${where} has no field ${JSON.stringify(field.slice(0, 64))}`);
  }
}

function refuse(reason: string, detail: string): Fault {
  return new Fault('invalid_argument', detail, { reason });
}
