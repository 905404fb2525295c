import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { exportReports } from '@ringwatch/backup';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { clusterAt, ringwatch, serve } from './command-line.suite.ts';
import { importPrometheus } from './import/import-prometheus.ts';

vi.mock('@ringwatch/backup', () => ({
  exportReports: vi.fn<() => Promise<object>>(async () => ({ hosts: 0, reports: 0, lacking: 0 })),
}));
vi.mock('./import/import-prometheus.ts', () => ({
  importPrometheus: vi.fn<() => Promise<object>>(async () => ({ nativeHistograms: [] })),
}));

function scratchFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-arguments-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

describe('a broker argument', () => {
  async function startBrokers(...names: (string | undefined)[]) {
    const addresses: string[] = [];
    const describeCluster = () => {
      const cluster = clusterAt(addresses);
      return { ...cluster, members: cluster.members.map((member, i) => ({ ...member, name: names[i] })) };
    };
    const servers = await Promise.all(names.map(() => serve(describeCluster)));
    addresses.push(...servers.map(({ address }) => address));
    return { addresses, run: (...words: string[]) => ringwatch('-b', `${addresses[0]}`, ...words) };
  }

  test('is a process name, a URL, an address or an id prefix', async () => {
    const { addresses, run } = await startBrokers('broker', 'broker-2', 'broker-3');
    const [, second = ''] = addresses;
    for (const given of [
      'broker-2',
      second,
      `http://${second}/`,
      second.replace('127.0.0.1', 'localhost'),
      'bb',
    ])
      expect(JSON.parse((await run('weight', given, '2', '--json')).stdout)).toMatchObject({
        id: 'bbbbbbbb-1',
      });
    const { stdout } = await run('health', '--without', 'broker-2', '--json');
    expect(JSON.parse(stdout)).toEqual({ healthy: true, problems: [], warnings: [] });
  });

  test("that is one broker's name and another's id prefix selects the name", async () => {
    const { run } = await startBrokers('bb', 'other');
    const { stdout } = await run('weight', 'bb', '2', '--json');
    expect(JSON.parse(stdout)).toMatchObject({ id: 'aaaaaaaa-0' });
  });

  test('names a stopped broker if the cluster has names, which tables and problems show', async () => {
    const stopped = await serve(() => ({}));
    await stopped.close();
    const { address } = await serve((_url, { headers }) => {
      const cluster = clusterAt([headers.host ?? '', stopped.address]);
      const members = cluster.members.map((one, i) => ({ ...one, name: `node-${i}`, silentMs: i * 9_000 }));
      return { ...cluster, members };
    });
    const run = async (...words: string[]) => (await ringwatch('-b', address, ...words)).stdout;
    for (const given of ['node-1', 'bbbbbbbb', 'bb'])
      expect(JSON.parse(await run('weight', given, '2', '--json'))).toMatchObject({ id: 'bbbbbbbb-1' });
    expect(await run('members')).toMatch(/^node-1 /m);
    expect(await run('partitions')).toMatch(/^0 +node-0 +node-0 node-1$/m);
    expect(await run('health')).toContain(`node-1 (${stopped.address}) has been silent for 9 s`);
  });

  test('that matches no name is an error that lists the address of a member without a name', async () => {
    const { addresses, run } = await startBrokers('broker', undefined);
    const { error } = await run('leave', 'broker-2');
    expect(error?.message).toContain(`name unavailable (${addresses[1]}, bbbbbbbb)`);
  });
});

test('a token is revoked or signed out by name, also after its name was reused', async () => {
  const file = join(scratchFolder(), 'access.json');
  const access = async (...words: string[]): Promise<{ id: string }> => {
    const { stdout, error } = await ringwatch('access', ...words, '--file', file, '--json');
    if (error !== undefined) throw error;
    return JSON.parse(stdout) as { id: string };
  };
  await access('init', '--out', '-');
  for (let round = 0; round < 2; round++) {
    const { id } = await access('token', 'grafana', '--role', 'viewer');
    expect(await access('sign-out', 'grafana')).toEqual({ id, name: 'grafana', role: 'viewer' });
    expect(await access('revoke', 'grafana')).toMatchObject({ id, revoked: expect.any(String) as string });
  }
  await expect(access('revoke', 'grafana')).rejects.toThrow('was revoked on');
  await expect(access('revoke', 'graphana')).rejects.toThrow('unknown token id or name graphana');
});

describe('a list option leaves the arguments of its command', () => {
  test.each([
    ['--metrics load1 out.csv', ['load1']],
    ['--metrics load1 load5 out.csv --hosts web', ['load1', 'load5']],
    ['--metrics load1 --metrics load5 out.csv', ['load1', 'load5']],
    ['out.csv --metrics load1 load5', ['load1', 'load5']],
    ['--json out.csv --metrics load1 load5', ['load1', 'load5']],
    ['--metrics load1 load5 -- out.csv', ['load1', 'load5']],
  ])('in store export %s', async (line, metrics) => {
    vi.mocked(exportReports).mockClear();
    await ringwatch('store', 'export', ...line.split(' '));
    expect(vi.mocked(exportReports).mock.lastCall?.slice(1)).toMatchObject(['out.csv', { metrics }]);
  });

  test('but keeps its only value', async () => {
    expect((await ringwatch('store', 'export', '--metrics', 'load1')).stderr).toContain('missing required');
  });

  test('in certs issue, with two lists', async () => {
    const folder = scratchFolder();
    await ringwatch('certs', 'init', 'test', '-a', join(folder, 'ca'));
    const flags = ['-a', join(folder, 'ca'), '--to', join(folder, 'out'), '--json'];
    const words = '--address a.example --hosts web-1 web-2 agent web'.split(' ');
    expect(JSON.parse((await ringwatch('certs', 'issue', ...flags, ...words)).stdout)).toMatchObject({
      certificates: [{ role: 'agent', name: 'web', addresses: ['a.example'], hosts: ['web-1', 'web-2'] }],
    });
  }, 60_000);
});

test.each(['--brokers a,b', '--brokers a,b members', 'members --brokers=a,b'])(
  '"%s" names the right flag',
  async (line) => {
    const { stderr } = await ringwatch(...line.split(' '));
    expect(stderr).toContain("use --broker with the brokers' HTTP addresses");
  },
);

test('the help does not promise a replica of every partition', async () => {
  const { stdout } = await ringwatch('weight', '--help');
  expect(stdout).toContain('with 0 it votes in none');
});

test('leave finishes through a port forward, where the advertised addresses are unreachable', async () => {
  const closed = await serve(() => ({}));
  await closed.close();
  const addresses = [closed.address, closed.address];
  const forward = await serve(({ pathname }) => {
    if (pathname.endsWith('/leave')) addresses.pop();
    return clusterAt(addresses);
  });
  const { stdout } = await ringwatch('-b', forward.address, 'leave', 'bbbbbbbb-1');
  expect(stdout).toContain('has left');
});

describe('a time range', () => {
  test.each(['--start now-1h --end now', '--from now-1h --to now', '--from now-1h --end now'])(
    'of store export is %s',
    async (flags) => {
      await ringwatch('store', 'export', 'out.csv', ...flags.split(' '));
      expect(vi.mocked(exportReports).mock.lastCall?.[2]).toMatchObject({ from: 'now-1h', to: 'now' });
    },
  );

  test.each([
    ['--start now-9d --end now', { since: 'now-9d', until: 'now' }],
    ['--since 9d --until 1d', { since: '9d', until: '1d' }],
    ['--keep-bounds', { since: '400d', until: undefined }],
  ])('of import prometheus is %s', async (flags, range) => {
    await ringwatch('import', 'prometheus', 'http://unused', ...flags.split(' '));
    expect(vi.mocked(importPrometheus).mock.lastCall?.[2]).toMatchObject(range);
  });

  test.each([
    ['store export out.csv --start now --from now', 'cannot be used with'],
    ['import prometheus http://unused --start 9d', 'now-1h'],
    ['silence add a=b -c repair --for 1h --end now+1h', 'cannot be used with'],
  ])('is refused in %s', async (line, message) => {
    expect((await ringwatch(...line.split(' '))).error?.message).toContain(message);
  });

  test('of series list starts an hour before its end', async () => {
    const forms: string[] = [];
    const { address } = await serve(async (_url, request) => {
      forms.push(await text(request));
      return { status: 'success', data: [{ __name__: 'up', job: 'a' }] };
    });
    const { stdout } = await ringwatch('series', 'list', 'up', '--end', '2023-11-14', '--gateway', address);
    expect(forms).toEqual(['start=1699916400&end=1699920000&limit=1000&match%5B%5D=up']);
    expect(stdout).toBe('up{job="a"}\n');
  });
});
