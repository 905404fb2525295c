/** The client library and `ringwatch watch` on two gateways, with TLS and tokens. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LiveClient, type LiveClientOptions } from '@ringwatch/live-client';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { CERTIFICATE_FILES } from '@ringwatch/tls';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { IS_FULL } from '../../../../tools/services/seeds.mjs';
import { freePort, runReadmeExamples } from '../../../../tools/services/index.mjs';
import { certificateFlags, guardedFolder } from '../certified.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import { appMain, ROOT } from '../system.ts';
import { proxyTo } from './gateway-proxy.ts';
import { startGuardedSystem } from './guarded-system.ts';

const WAIT = { timeout: 60_000, interval: 25 };
const HOSTS = 50;
const REPORTS = 10_000;
const REPORTS_PER_BATCH = 100;
const START = Math.floor(Date.now() / 1_000);

let brokers: readonly ChildApp[];
let gateways: readonly [ChildApp, ChildApp];
let webTokenFile: string;
let certificates: string;
let credentials: Pick<LiveClientOptions, 'token' | 'ca'>;

/** Posts through the last broker, which is never killed, until all reports are acknowledged. */
async function post(reports: readonly object[]): Promise<void> {
  const request = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(reports),
  };
  await vi.waitFor(async () => {
    const response = await fetch(`${brokers.at(-1)?.http}/api/v1/reports`, request);
    const { accepted, duplicates } = (await response.json()) as { accepted: number; duplicates: number };
    expect(accepted + duplicates).toBe(reports.length);
  }, WAIT);
}

function watch(tokenFile: string, ...flags: readonly string[]) {
  const keys = ['--certificates', certificates, '--token-file', tokenFile];
  const child = spawn(process.execPath, [appMain('cli'), ...keys, 'watch', ...flags]);
  const output = { stdout: '', stderr: '' };
  child.stdout.on('data', (chunk: Buffer) => void (output.stdout += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => void (output.stderr += chunk.toString()));
  const exitCode = once(child, 'close').then(([code]) => code as number | null);
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await exitCode;
  });
  return { child, output, exitCode };
}

async function startGateway(name: string): Promise<ChildApp> {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-live-'));
  const addresses = brokers.flatMap(({ grpc }) => ['--brokers', grpc]);
  const args = [
    '--http-port',
    '0',
    '--data-dir',
    folder,
    ...addresses,
    ...(await certificateFlags('gateway', name)),
  ];
  return ChildApp.start({ main: appMain('visualization-gateway'), args });
}

beforeAll(async () => {
  const system = await startGuardedSystem(IS_FULL ? 3 : 1);
  ({ brokers, webTokenFile } = system);
  gateways = [system.gateway, await startGateway('second')];
  certificates = (await guardedFolder('operator', 'operator')) ?? '';
  credentials = {
    token: readFileSync(webTokenFile, 'utf8').trim(),
    ca: readFileSync(join(certificates, CERTIFICATE_FILES.ca), 'utf8'),
  };
  const report = { timestamp: START, labels: { rack: 'r7' }, metrics: { load1: 0.5, other: 1 } };
  await post(['web-1', 'db-1'].map((hostId) => ({ hostId, ...report })));
  for (const { http } of gateways) {
    await vi.waitFor(async () => {
      for await (const event of new LiveClient({ gateways: [http], ...credentials }).subscribe()) {
        expect(event).toMatchObject({ reports: [{ host: 'web-1' }] });
        break;
      }
    }, WAIT);
  }
});

afterAll(stopAll);

test('the example in the README receives the latest report', async () => {
  const options = JSON.stringify({ gateways: gateways.map(({ http }) => http), ...credentials });
  const replace = { "{ gateways: ['http://127.0.0.1:7301'] }": options };
  const readme = new URL(`file://${join(ROOT, 'libs/live-client/README.md')}`);
  expect(await runReadmeExamples(readme, { replace, only: [0] })).toBe(2);
});

test('ringwatch watch fails over, filters, and exits cleanly on SIGINT and on a closed pipe', async () => {
  const flags = ['--gateway', `127.0.0.1:${await freePort()}`, '--gateway', gateways[0].http];
  const filters = ['--label', 'rack=r7', '--metric', 'load*'];
  const [interrupted, piped] = [watch(webTokenFile, ...flags, ...filters), watch(webTokenFile, ...flags)];
  const report = { hostId: 'web-1', timestamp: START, labels: { rack: 'r7' }, metrics: { load1: 0.5 } };
  const next = { ...report, timestamp: START + 1 };
  await vi.waitFor(() => expect(interrupted.output.stdout && piped.output.stdout).not.toBe(''), WAIT);
  piped.child.stdout.destroy();
  await post([next]);
  const expected = `${JSON.stringify(report)}\n${JSON.stringify(next)}\n`;
  await vi.waitFor(() => expect(interrupted.output.stdout).toBe(expected), WAIT);
  interrupted.child.kill('SIGINT');
  expect([await interrupted.exitCode, await piped.exitCode]).toEqual([0, 0]);
  expect(piped.output.stderr).toMatch(/^warning: cannot connect to gateway .*\nconnected to /);
});

test('ringwatch watch --samples prints the matching samples within the scope of its token', async () => {
  const { output, exitCode } = watch(
    webTokenFile,
    '--gateway',
    gateways[0].http,
    '--samples',
    '--label',
    'job=node',
    '--count',
    '2',
  );
  const series = [
    ['db-1', 'node'],
    ['web-1', 'other'],
    ['web-1', 'node'],
  ] as const;
  // The command prints no earlier samples, so they are sent until it has subscribed.
  await vi.waitFor(async () => {
    const samples = { timesMs: [START * 1_000, START * 1_000 + 1], values: [Number.NaN, -Infinity] };
    const body = encodeWriteRequest(
      series.map(([instance, job]) => ({ labels: { __name__: 'm', instance, job }, ...samples })),
    );
    await remoteWrite(brokers[0]?.http ?? '', body);
    expect(output.stdout).not.toBe('');
  }, WAIT);
  expect(await exitCode).toBe(0);
  const lines = ['NaN', '-Inf'].map((value, at) => ({
    version: 1,
    series: 'm{instance="web-1",job="node"}',
    timestampsMs: [START * 1_000 + at],
    values: [value],
  }));
  expect(output.stdout).toBe(lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
});

test('ringwatch watch exits for a bad token, a bad filter and an unreachable gateway', async () => {
  const badTokenFile = `${webTokenFile}-bad`;
  writeFileSync(badTokenFile, 'not-a-token');
  const runs = [
    watch(badTokenFile, '--gateway', gateways[0].http),
    watch(webTokenFile, '--gateway', gateways[0].http, '--host', 'x'.repeat(5_000)),
    watch(webTokenFile, '--gateway', `127.0.0.1:${await freePort()}`),
  ];
  expect(await Promise.all(runs.map(({ exitCode }) => exitCode))).toEqual([1, 64, 69]);
  expect(runs.map(({ output }) => output.stderr)).toEqual([
    expect.stringMatching(/HTTP 401.*--token-file\n$/),
    expect.stringContaining('cannot subscribe'),
    expect.stringContaining('ECONNREFUSED'),
  ]);
});

test('a viewer moves from a killed gateway to a resting one, and gets every report once', async () => {
  const [killed, resting] = await Promise.all([startGateway('killed'), startGateway('resting')]);
  onTestFinished(() => resting.kill());
  const readMetrics = async (): Promise<string> => (await fetch(`${resting.http}/metrics`)).text();
  await vi.waitFor(async () => expect(await readMetrics()).toMatch(/^ringwatch_live_hosts.* [1-9]/m), WAIT);
  const client = new LiveClient({ gateways: [killed.http, resting.http], ...credentials });
  const numbers: number[] = [];
  const others: string[] = [];
  const reading = (async () => {
    for await (const event of client.subscribe({ hosts: { globs: ['web-moved-*'] } })) {
      if (event.type === 'reports') numbers.push(...event.reports.map(({ values }) => values[0] ?? NaN));
      else others.push(event.type);
    }
  })();
  onTestFinished(async () => {
    client.close();
    await reading;
  });
  const sent: number[] = [];
  const send = async (): Promise<void> => {
    const batch = Array.from({ length: HOSTS }, (_, i) => sent.length + i);
    const timestamp = START + sent.length / HOSTS;
    sent.push(...batch);
    await post(batch.map((n) => ({ hostId: `web-moved-${n % HOSTS}`, timestamp, metrics: { n } })));
  };
  await vi.waitFor(() => expect(others).toEqual(['snapshot']), WAIT);
  await send();
  await vi.waitFor(() => expect(numbers).toHaveLength(HOSTS), WAIT);
  // No gateway receives the next reports, so only the brokers' log has them.
  killed.signal('SIGSTOP');
  await send();
  await send();
  expect(await readMetrics()).toMatch(/^ringwatch_live_replay_bytes.* 0$/m);
  await killed.kill();
  await send();
  await vi.waitFor(() => expect(numbers.length).toBeGreaterThanOrEqual(sent.length), WAIT);
  expect(numbers.toSorted((a, b) => a - b)).toEqual(sent);
  expect(others).toEqual(['snapshot']);
  expect(client.state.gateway).toBe(resting.http);
});

test(
  '10,000 reports arrive once each despite disconnects and a killed broker and gateway',
  { tags: ['full'] },
  async () => {
    const proxies = await Promise.all(gateways.map(proxyTo));
    const client = new LiveClient({ gateways: proxies.map(({ url }) => url), ...credentials });
    const numbers: number[] = [];
    const others: string[] = [];
    const reading = (async () => {
      for await (const event of client.subscribe({ hosts: { globs: ['web-n*'] } })) {
        if (event.type === 'reports') numbers.push(...event.reports.map(({ values }) => values[0] ?? NaN));
        else others.push(event.type === 'snapshot' ? event.type : JSON.stringify(event));
      }
    })();
    onTestFinished(async () => {
      client.close();
      await reading;
    });
    let sent = 0;
    const send = async (batches: number): Promise<void> => {
      for (const end = sent + batches * REPORTS_PER_BATCH; sent < end; sent += REPORTS_PER_BATCH) {
        const batch = Array.from({ length: REPORTS_PER_BATCH }, (_, i) => sent + i);
        await post(
          batch.map((n) => ({
            hostId: `web-n${n % HOSTS}`,
            timestamp: START - 300 + Math.floor(n / HOSTS),
            metrics: { n },
          })),
        );
      }
    };
    /** Reports are in flight when `fault` strikes, and more are sent during the outage. */
    const sendThrough = async (fault: () => Promise<void> | void): Promise<void> => {
      await send(4);
      await fault();
      await send(4);
      await vi.waitFor(() => expect(numbers.length).toBeGreaterThanOrEqual(sent), WAIT);
      expect(others).toEqual(['snapshot']);
    };
    const used = new Set<string | undefined>();
    await vi.waitFor(() => expect(others).toEqual(['snapshot']), WAIT);
    for (let disconnect = 0; disconnect < 10; disconnect++) {
      used.add(client.state.gateway);
      await sendThrough(() => proxies.forEach(({ cut }) => cut()));
      if (disconnect === 4) await sendThrough(() => brokers[0]?.kill());
    }
    await sendThrough(() => gateways[proxies.findIndex(({ url }) => url === client.state.gateway)]?.kill());
    await send((REPORTS - sent) / REPORTS_PER_BATCH);
    await vi.waitFor(() => expect(new Set(numbers).size).toBe(REPORTS), WAIT);
    expect(numbers).toHaveLength(REPORTS);
    expect(others).toEqual(['snapshot']);
    expect(used.size).toBe(2);
  },
);
