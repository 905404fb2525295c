/** Request and response types of the embedded Consul, and the functions that its endpoints share. */
import { Fault, TIMER_MAX_MS } from '@ringwatch/kernel';
import type { KvListOptions } from '../kv/kv-store.ts';
import { durationMs } from './go-duration.ts';

const WAIT_DEFAULT_MS = 5 * 60_000;
const WAIT_MAX_MS = 10 * 60_000;

export interface ConsulRequest {
  readonly method: string;
  /** The path as received, still percent-encoded and without the query string: `/v1/kv/a%2Fb`. */
  readonly path: string;
  readonly query: URLSearchParams;
  readonly body?: Buffer;
  /** Aborts when the client goes away, so that a blocking query does not outlive it. */
  readonly signal?: AbortSignal;
}

export interface ConsulResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Buffer;
}

export function unsupported(what: string): Fault {
  return new Fault('unimplemented', `the embedded Consul does not support ${what}`);
}

/**
 * Parses the blocking-query parameters of a request.
 * @throws {Fault} `invalid_argument`.
 */
export function waitOf({ query, signal }: ConsulRequest): KvListOptions {
  const index = query.get('index');
  const wait = query.get('wait');
  const givenMs = wait === null ? 0 : Math.ceil(durationMs('wait time', wait));
  const waitMs = Math.min(givenMs === 0 ? WAIT_DEFAULT_MS : givenMs, WAIT_MAX_MS, TIMER_MAX_MS);
  return {
    ...(index !== null && { index: naturalOf('index', index), waitMs }),
    ...(signal !== undefined && { signal }),
  };
}

export function naturalOf(name: string, value: string): number {
  const number = Number(value);
  if (!/^\d+$/.test(value) || !Number.isSafeInteger(number)) {
    throw new Fault('invalid_argument', `Invalid ${name}: ${value.slice(0, 40)}`);
  }
  return number;
}

export function indexed(response: ConsulResponse, index: number): ConsulResponse {
  const consul = {
    'x-consul-index': String(index),
    'x-consul-knownleader': 'true',
    'x-consul-lastcontact': '0',
  };
  return { ...response, headers: { ...response.headers, ...consul } };
}

export function json(status: number, body: unknown): ConsulResponse {
  return { status, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
}

export function text(status: number, body: string | Buffer): ConsulResponse {
  return { status, headers: { 'content-type': 'text/plain; charset=utf-8' }, body };
}
