import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { systemClock } from '@ringwatch/kernel/system';
import { expect, onTestFinished, test, vi } from 'vitest';
import { discoverDns, searchList } from './dns-discovery.ts';

const CODES = { ok: 0, failure: 2, noSuchName: 3 };
const HOST = [...Buffer.from('\u0002db\u0004test\0')];

/** Responds with one record of the requested type, with a TTL of 0. */
async function startServer(data: readonly number[]) {
  const state = { code: CODES.ok, resolver: new Resolver() };
  const socket = createSocket('udp4', (query, { port }) => {
    const question = query.subarray(12, query.indexOf(0, 12) + 5);
    const isOk = state.code === CODES.ok;
    const header = [...query.subarray(0, 2), 0x81, 0x80 | state.code, 0, 1, 0, Number(isOk), 0, 0, 0, 0];
    const answer = isOk ? [...question, 0, 0, 0, 0, 0, data.length, ...data] : [];
    socket.send(Buffer.from([...header, ...question, ...answer]), port, '127.0.0.1');
  });
  await once(socket.bind(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void socket.close());
  state.resolver.setServers([`127.0.0.1:${socket.address().port}`]);
  return state;
}

test.each([
  ['A', [127, 0, 0, 2], { __address__: '127.0.0.2:9' }],
  ['AAAA', [...Buffer.alloc(15), 1], { __address__: '[::1]:9' }],
  ['NS', HOST, { __address__: 'db.test:9', __meta_dns_ns_record_target: 'db.test.' }],
  ['MX', [0, 1, ...HOST], { __address__: 'db.test:9', __meta_dns_mx_record_target: 'db.test.' }],
  [
    'SRV',
    [0, 1, 0, 1, 0, 80, ...HOST],
    { __address__: 'db.test:80', __meta_dns_srv_record_port: '80', __meta_dns_srv_record_target: 'db.test.' },
  ],
] as const)('%s records stay through a failure, and end with their name', async (type, data, labels) => {
  const server = await startServer(data);
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const onChange = vi.fn<(found: object) => void>();
  const found = () => onChange.mock.lastCall?.[0];
  const config = { kind: 'dns', name: 'web.test', type, port: 9, refreshMs: 10 } as const;
  void discoverDns(config, { clock: systemClock, signal: stop.signal, onChange }, server.resolver);
  const targets = [{ ...labels, __meta_dns_name: 'web.test' }];
  await expect.poll(found).toEqual({ targets, problems: [] });
  server.code = CODES.failure;
  await expect.poll(found).toEqual({ targets, problems: [expect.stringContaining('web.test')] });
  server.code = CODES.noSuchName;
  await expect.poll(found).toEqual({ targets: [], problems: [] });
});

test('search domains come first for a name with fewer than ndots dots', () => {
  const conf = 'search a.test b.test # comment\noptions ndots:2\n';
  expect(searchList('x.y', conf)).toEqual(['x.y.a.test', 'x.y.b.test', 'x.y']);
  expect(searchList('x.y.z', conf)[0]).toBe('x.y.z');
  expect(searchList('x.', conf)).toEqual(['x.']);
});
