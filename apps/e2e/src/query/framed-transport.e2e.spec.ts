/** The framed transport of a broker that has mutual TLS and also admits clients with tokens. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { status } from '@grpc/grpc-js';
import { MonitorServiceService, QueryRequest } from '@ringwatch/contracts';
import { systemClock } from '@ringwatch/kernel/system';
import { FramedClient } from '@ringwatch/service/nest';
import { certify, ChildApp, newAuthority, stopAll } from '@ringwatch/testing';
import type { CertificateTexts } from '@ringwatch/tls';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { appMain } from '../system.ts';

const authority = await newAuthority();
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-framed-'));

afterAll(stopAll);

async function start(role: 'broker' | 'gateway', ...flags: string[]): Promise<ChildApp> {
  const own = [
    '--data-dir',
    mkdtempSync(join(folder, role)),
    '--certificates',
    await certify(authority, role, 'one'),
  ];
  return ChildApp.start({
    main: appMain(role === 'broker' ? role : 'visualization-gateway'),
    args: ['--http-port', '0', ...own, ...flags],
  });
}

test('a gateway moves its queries to the transport, with the same results and errors', async () => {
  const broker = await start('broker', '--grpc-port', '0');
  const gateway = await start('gateway', '--brokers', broker.grpc);
  const read = async (url: string) => (await fetch(url)).text();
  const query = (text: string) => read(`${gateway.http}/prometheus/api/v1/query?time=1&query=${text}`);
  const overGrpc = await query('sum(');
  expect(overGrpc).toContain('bad_data');
  await expect.poll(() => read(`${broker.http}/metrics`)).toMatch(/^ringwatch_framed_connections\S* 1$/m);
  expect(await query('2*3')).toContain('[1,"6"]');
  expect(await query('sum(')).toBe(overGrpc);
  expect(await read(`${broker.http}/metrics`)).toMatch(
    /MonitorService\/Query",code="INVALID_ARGUMENT".* 2$/m,
  );
});

test('only a certificate that may call the rpc is served', async () => {
  const rules = join(folder, 'access.json');
  writeFileSync(rules, JSON.stringify({ version: 1, roles: {}, tokens: {} }));
  const broker = await start('broker', '--grpc-port', '0', '--access', rules);
  const outcomeOf = async (own?: CertificateTexts) => {
    const options = {
      host: '127.0.0.1',
      port: Number(broker.grpc.split(':')[1]),
      key: own?.key,
      cert: own?.certificate,
      ca: authority.certificate,
      checkServerIdentity: () => undefined,
    };
    const client = new FramedClient(() => connect(options), systemClock);
    onTestFinished(() => client.close());
    if (!(await client.connect())) return 'disconnected';
    const request = { ...QueryRequest.decode(Buffer.alloc(0)), kind: 'query', expression: '1' };
    return client
      .send(MonitorServiceService.query, request)
      .forEach(() => undefined)
      .then(
        () => 'OK',
        ({ code }) => status[code],
      );
  };
  const gateway = { role: 'gateway', name: 'two' } as const;
  expect(await outcomeOf(await authority.issue(gateway))).toBe('OK');
  expect(await outcomeOf(await authority.issue({ role: 'agent', name: 'web', hosts: ['web'] }))).toBe(
    'PERMISSION_DENIED',
  );
  expect(await outcomeOf(await (await newAuthority()).issue(gateway))).toBe('disconnected');
  expect(await outcomeOf()).toBe('disconnected');
});
