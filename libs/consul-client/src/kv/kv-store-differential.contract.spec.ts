/**
 * Differential test: sends the same requests to the embedded store and to Consul, and expects equal
 * responses. Consul's index counts all Raft entries, so indices are compared by their order, not their
 * values.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EmbeddedConsul, serveConsul } from '../index.ts';
import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { describe, expect, test } from 'vitest';
import { IS_FULL, seedList } from '../../../../tools/services/seeds.mjs';
import { testServer } from '../../../../tools/services/index.mjs';

const server = testServer('consul');
const STEPS = IS_FULL ? 300 : 150;
const KEYS = ['a', 'b', 'd/a', 'd/b', 'd/e/a', 'd e', 'ü'];
const VALUES = ['', 'one', 'two'];
const VERBS = [
  'set',
  'cas',
  'delete',
  'delete-cas',
  'delete-tree',
  'get',
  'check-index',
  'check-not-exists',
  'lock',
  'unlock',
  'check-session',
];
/** Session names. The last one never exists. */
const SESSIONS = ['one', 'two', 'none'];
const PREFIXES = ['', 'd', 'd/', 'd/e/', 'none/'];

interface Item {
  readonly Key: string;
  readonly ModifyIndex: number;
  readonly CreateIndex: number;
}

interface Request {
  readonly method: string;
  readonly key: string;
  readonly query?: string;
  readonly body?: string;
  /** Name of a stored index to pass as `cas`. */
  readonly casOf?: string;
  /** If set, the request is a transaction of these steps. */
  readonly steps?: readonly Step[];
  /** A session operation: acquire or release the key, or replace the session with a new one. */
  readonly session?: { readonly name: string; readonly action: 'acquire' | 'release' | 'renew' };
}

interface Step {
  readonly verb: string;
  readonly key: string;
  readonly value: string;
  readonly indexOf: string;
  readonly session: string;
}

/** One side of the comparison. It tracks the index of each key, because the two sides number differently. */
class Side {
  readonly #indices = new Map<string, number>();
  /** Session IDs by name. */
  readonly #sessions = new Map<string, string>();
  constructor(
    readonly url: string,
    readonly prefix: string,
  ) {}

  async begin(): Promise<void> {
    for (const name of SESSIONS.slice(0, -1)) await this.#renew(name);
  }

  async end(): Promise<void> {
    for (const id of this.#sessions.values())
      await fetch(`${this.url}/v1/session/destroy/${id}`, { method: 'PUT' });
  }

  async send({ method, key, query = '', body, casOf, steps, session }: Request): Promise<unknown> {
    if (steps !== undefined) return this.#transact(steps);
    if (session?.action === 'renew') return this.#renew(session.name);
    const lock = session === undefined ? '' : `&${session.action}=${this.#idOf(session.name)}`;
    const cas = casOf === undefined ? '' : `&cas=${this.#indices.get(casOf) ?? 0}`;
    const path = encodeURIComponent(`${this.prefix}${key}`);
    const answer = await fetch(`${this.url}/v1/kv/${path}?${query}${cas}${lock}`, {
      method,
      ...(body === undefined ? {} : { body }),
    });
    const text = this.#named(await answer.text());
    return { status: answer.status, body: answer.status === 200 ? this.#comparable(JSON.parse(text)) : '' };
  }

  async #transact(steps: readonly Step[]): Promise<unknown> {
    const operations = steps.map(({ verb, key, value, indexOf, session }) => {
      const Index = this.#indices.get(indexOf) ?? 0;
      const Value = Buffer.from(value).toString('base64');
      const Session = this.#idOf(session);
      return { KV: { Verb: verb, Key: `${this.prefix}${key}`, Value, Index, Session } };
    });
    const answer = await fetch(`${this.url}/v1/txn`, { method: 'PUT', body: JSON.stringify(operations) });
    const text = this.#named(await answer.text())
      .replaceAll(this.prefix, '')
      .replace(/"(\w+Index)": ?\d+/g, '"$1":0');
    const { Results, Errors } = JSON.parse(text.replace(/index \d+ != \d+/g, 'index')) as Record<
      string,
      unknown
    >;
    return { status: answer.status, Results, Errors };
  }

  /** Destroys the named session and creates a new one. */
  async #renew(name: string): Promise<void> {
    await fetch(`${this.url}/v1/session/destroy/${this.#idOf(name)}`, { method: 'PUT' });
    const body = JSON.stringify({ LockDelay: '0s', Behavior: name === 'one' ? 'release' : 'delete' });
    const answer = await fetch(`${this.url}/v1/session/create`, { method: 'PUT', body });
    this.#sessions.set(name, ((await answer.json()) as { ID: string }).ID);
  }

  #idOf(name: string): string {
    return this.#sessions.get(name) ?? '00000000-0000-0000-0000-000000000000';
  }

  #named(text: string): string {
    let named = text;
    for (const [name, id] of this.#sessions) named = named.replaceAll(id, name);
    return named;
  }

  /** Normalizes a body: strips the key prefix and replaces each index with its rank in the response. */
  #comparable(body: unknown): unknown {
    if (!Array.isArray(body)) return body;
    if (typeof body[0] === 'string') return body.map((key: string) => key.slice(this.prefix.length));
    const items = body as Item[];
    for (const item of items) this.#indices.set(item.Key.slice(this.prefix.length), item.ModifyIndex);
    const indices = items.flatMap(({ ModifyIndex, CreateIndex }) => [ModifyIndex, CreateIndex]);
    const ranks = [...new Set(indices)].sort((one, other) => one - other);
    return items.map((item) => ({
      ...item,
      Key: item.Key.slice(this.prefix.length),
      ModifyIndex: ranks.indexOf(item.ModifyIndex),
      CreateIndex: ranks.indexOf(item.CreateIndex),
    }));
  }
}

function randomRequest(random: SeededRandom): Request {
  const pick = <T>(from: readonly T[]): T => from[randomBelow(random, from.length)] as T;
  const key = pick(KEYS);
  const cas = random.next() < 0.4 ? { casOf: pick([key, key, 'never', pick(KEYS)]) } : {};
  const flags = random.next() < 0.2 ? { query: `flags=${randomBelow(random, 3)}` } : {};
  const kind = random.next();
  if (random.next() < 0.25) {
    const steps = Array.from({ length: 1 + randomBelow(random, 4) }, (): Step => {
      const indexOf = pick([key, ...KEYS]);
      return { verb: pick(VERBS), key: pick(KEYS), value: pick(VALUES), indexOf, session: pick(SESSIONS) };
    });
    return { method: 'PUT', key, steps };
  }
  if (random.next() < 0.25) {
    const action = pick(['acquire', 'acquire', 'release', 'renew'] as const);
    const name = pick(action === 'renew' ? SESSIONS.slice(0, -1) : SESSIONS);
    return { method: 'PUT', key, body: pick(VALUES), session: { name, action } };
  }
  if (kind < 0.45) return { method: 'PUT', key, body: pick(VALUES), ...flags, ...cas };
  if (kind < 0.6) return { method: 'DELETE', key, ...cas };
  if (kind < 0.65) return { method: 'DELETE', key: pick(PREFIXES.slice(1)), query: 'recurse' };
  if (kind < 0.75) return { method: 'GET', key };
  if (kind < 0.85) return { method: 'GET', key: pick(PREFIXES), query: pick(['keys', 'keys&separator=/']) };
  return { method: 'GET', key: pick(PREFIXES), query: 'recurse' };
}

describe.skipIf(!server.available)(
  `embedded store and Consul ${server.available ? '' : server.reason}`,
  () => {
    const seeds = seedList('KV_SEEDS', { quick: 1, full: 4 });
    test.each(seeds)('respond identically to the requests of seed %i', async (seed) => {
      const folder = await mkdtemp(join(tmpdir(), 'ringwatch-kv-'));
      const kv = await EmbeddedConsul.open({ path: join(folder, 'kv') });
      const embedded = await serveConsul(kv);
      const prefix = `differential-${process.pid}-${seed}/`;
      const sides = [
        new Side(server.available ? server.url : '', prefix),
        new Side(embedded.url, prefix),
      ] as const;
      const random = new SeededRandom(seed);
      for (const side of sides) await side.begin();
      try {
        for (let step = 0; step < STEPS; step++) {
          const request = randomRequest(random);
          // List after each step, to compare every effect and to update each side's indices.
          for (const next of [request, { method: 'GET', key: '', query: 'recurse' }]) {
            const [consul, own] = [await sides[0].send(next), await sides[1].send(next)];
            expect({ step, next, answer: own }).toEqual({ step, next, answer: consul });
          }
        }
      } finally {
        await sides[0].send({ method: 'DELETE', key: '', query: 'recurse' });
        await sides[0].end();
        await embedded.close();
        await kv.close();
        await rm(folder, { recursive: true });
      }
    });
  },
);
