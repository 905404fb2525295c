/**
 * `/v1/kv/…` and `/v1/txn` of the embedded Consul.
 *
 * 1. Supported: GET (recurse, keys, separator, raw, index, wait), PUT (cas, flags, acquire, release), DELETE
 *    (cas, recurse).
 * 2. Transactions support all of Consul's KV verbs.
 *
 * Tested by kv-http.spec.ts.
 */
import { Fault } from '@ringwatch/kernel';
import { OPERATIONS_MAX, TRANSACTION_BYTES_MAX } from '../kv/kv-operations.ts';
import { VALUE_BYTES_MAX, type KvEntry } from '../kv/kv-store.ts';
import {
  indexed,
  json,
  naturalOf,
  text,
  unsupported,
  waitOf,
  type ConsulRequest,
  type ConsulResponse,
} from './request.ts';
import type { EmbeddedConsul } from './embedded-consul.ts';
import { Fields, parsed } from './fields.ts';
import type { KvStep } from './kv-table.ts';

/** Path of entries. */
export const KV_PATH = '/v1/kv/';
/** Path of transactions. */
export const TXN_PATH = '/v1/txn';

export async function answerKv(consul: EmbeddedConsul, request: ConsulRequest): Promise<ConsulResponse> {
  const key = decodeURIComponent(request.path.slice(KV_PATH.length));
  switch (request.method) {
    case 'GET':
      return read(consul, key, request);
    case 'PUT':
      return json(200, await write(consul, key, request));
    case 'DELETE':
      return json(200, await remove(consul, key, request.query));
  }
  return text(405, `method ${request.method} not allowed`);
}

export async function transact(
  kv: EmbeddedConsul,
  { method, body = Buffer.alloc(0) }: ConsulRequest,
): Promise<ConsulResponse> {
  if (method !== 'PUT') return text(405, `method ${method} not allowed`);
  if (body.length > TRANSACTION_BYTES_MAX) throw tooLarge(body.length, TRANSACTION_BYTES_MAX);
  const operations = operationsOf(body);
  if (operations.length > OPERATIONS_MAX)
    return text(413, `Transaction contains too many operations (${operations.length} > ${OPERATIONS_MAX})`);
  const { refusals, entries } = await kv.take(operations.map(stepOf));
  if (refusals.length > 0) {
    const errors = refusals.map(({ operation, detail }) => ({ OpIndex: operation, What: detail }));
    return json(409, { Results: null, Errors: errors });
  }
  const results = entries.map(({ step, entry }) => {
    return { KV: { ...itemOf(entry), ...(step.kind !== 'get' && { Value: null }) } };
  });
  return itemsJson({ Results: results, Errors: null });
}

/** @throws {Fault} `invalid_argument` if the body is not a list, `unimplemented` for a non-KV operation. */
function operationsOf(body: Buffer): readonly Fields[] {
  const steps = parsed(body);
  if (!Array.isArray(steps)) throw new Fault('invalid_argument', 'Failed to parse body: expected a list');
  return steps.map((step) => {
    const operation = Fields.of(step).object('KV');
    if (operation === undefined) throw unsupported('transaction operations other than KV');
    return operation;
  });
}

function stepOf(fields: Fields): KvStep {
  const [verb, key, text, session] = ['Verb', 'Key', 'Value', 'Session'].map((name) => fields.text(name)) as [
    string,
    string,
    string,
    string,
  ];
  const value = Buffer.from(text, 'base64');
  if (value.toString('base64') !== text)
    throw new Fault('invalid_argument', 'Failed to decode value: not base64');
  const flags = naturalOf('flags', JSON.stringify(fields.raw('Flags') ?? 0));
  const index = naturalOf('index', JSON.stringify(fields.raw('Index') ?? 0));
  switch (verb) {
    case 'set':
      return { kind: 'put', key, value, flags };
    case 'cas':
      return { kind: 'put', key, value, flags, cas: index };
    case 'delete':
      return { kind: 'delete', key };
    case 'delete-cas':
      return { kind: 'delete', key, cas: index };
    case 'delete-tree':
      return { kind: 'delete-tree', prefix: key };
    case 'lock':
    case 'unlock':
      return { kind: verb, key, value, flags, session };
    case 'check-session':
      return { kind: verb, key, session };
    case 'get':
      return { kind: 'get', key };
    case 'check-index':
      return { kind: 'check', key, index };
    case 'check-not-exists':
      return { kind: 'absent', key };
  }
  throw unsupported(`the transaction verb ${JSON.stringify(verb)}`);
}

async function read(kv: EmbeddedConsul, key: string, request: ConsulRequest): Promise<ConsulResponse> {
  const { query } = request;
  const wait = waitOf(request);
  if (!query.has('recurse') && !query.has('keys')) {
    if (key === '') throw new Fault('invalid_argument', 'Missing key name');
    const found = await kv.waitFor('kv', (table) => table.get(key), wait);
    if (found.entry === undefined) return indexed(text(404, ''), found.index);
    if (query.has('raw')) return indexed(text(200, found.entry.value), found.index);
    return indexed(itemsJson([itemOf(found.entry)]), found.index);
  }
  const listing = await kv.list(key, wait);
  if (listing.entries.length === 0) return indexed(text(404, ''), listing.index);
  const body = query.has('keys')
    ? keysOf(listing.entries, key, query.get('separator'))
    : listing.entries.map(itemOf);
  return indexed(itemsJson(body), listing.index);
}

function write(
  kv: EmbeddedConsul,
  key: string,
  { query, body = Buffer.alloc(0) }: ConsulRequest,
): Promise<boolean> {
  if (body.length > VALUE_BYTES_MAX) throw tooLarge(body.length, VALUE_BYTES_MAX);
  if (key === '') throw new Fault('invalid_argument', 'Missing key name');
  const flags = flagsOf(query.get('flags') ?? '0');
  const [acquire, release] = [query.get('acquire'), query.get('release')];
  if ([acquire, release, query.get('cas')].filter((given) => given !== null).length > 1)
    throw new Fault('invalid_argument', 'Conflicting flags: cas, acquire, release');
  if (acquire !== null) return kv.mutate({ kind: 'lock', key, value: body, flags, session: acquire });
  if (release !== null) return kv.mutate({ kind: 'unlock', key, value: body, flags, session: release });
  return kv.mutate({ kind: 'put', key, value: body, flags, ...casOf(query) });
}

async function remove(kv: EmbeddedConsul, key: string, query: URLSearchParams): Promise<boolean> {
  if (query.has('recurse')) {
    await kv.deleteTree(key);
    return true;
  }
  if (key === '') throw new Fault('invalid_argument', 'Missing key name');
  return kv.delete(key, casOf(query));
}

function tooLarge(bytes: number, max: number): Fault {
  const detail = `Request body(${bytes} bytes) too large, max size: ${max} bytes.`;
  return new Fault('invalid_argument', detail, { reason: 'value_too_large' });
}

/**
 * Serializes flags as JSON numbers. They arrive as strings, because 64 bits do not fit a JavaScript number.
 */
function itemsJson(body: unknown): ConsulResponse {
  const answer = json(200, body);
  return { ...answer, body: String(answer.body).replace(/"Flags":"(\d+)"/g, '"Flags":$1') };
}

function itemOf({ key, value, flags, createIndex, modifyIndex, lockIndex, session }: KvEntry): object {
  return {
    LockIndex: lockIndex,
    Key: key,
    Flags: String(flags),
    Value: value.length === 0 ? null : value.toString('base64'),
    ...(session !== undefined && { Session: session }),
    CreateIndex: createIndex,
    ModifyIndex: modifyIndex,
  };
}

/** Returns the distinct keys, each truncated after the first separator that follows the prefix. */
function keysOf(entries: readonly KvEntry[], prefix: string, separator: string | null): readonly string[] {
  const keys = entries.map(({ key }) => {
    const end = separator === null || separator === '' ? -1 : key.indexOf(separator, prefix.length);
    return end < 0 ? key : key.slice(0, end + (separator ?? '').length);
  });
  return [...new Set(keys)];
}

/**
 * Parses 64-bit flags; `consul lock` uses the full width.
 * @throws {Fault} `invalid_argument`.
 */
function flagsOf(text: string): number | bigint {
  if (!/^\d{1,20}$/.test(text) || BigInt(text) >= 2n ** 64n)
    throw new Fault('invalid_argument', `Invalid flags: ${text.slice(0, 40)}`);
  const flags = Number(text);
  return Number.isSafeInteger(flags) ? flags : BigInt(text);
}

function casOf(query: URLSearchParams): { readonly cas?: number } {
  const cas = query.get('cas');
  return cas === null ? {} : { cas: naturalOf('cas', cas) };
}
