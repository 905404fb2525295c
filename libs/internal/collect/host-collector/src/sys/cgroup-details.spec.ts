import { once } from 'node:events';
import { mkdirSync, symlinkSync } from 'node:fs';
import { createServer } from 'node:http';
import { expect, onTestFinished, test } from 'vitest';
import { FakeClock, MemoryLogger } from '@ringwatch/kernel/fake';
import { slowSources, type SlowSourceOptions } from '../extra/slow-sources.ts';
import { selectedValues, writeTree } from '../fixture-tree.suite.ts';
import { hostPaths } from '../host-paths.ts';

type Files = Record<string, string>;

const idOf = (digit: string): string => digit.repeat(64);
const cgroup = (path: string, bytes: number, files: Files = {}): Files =>
  Object.fromEntries(
    Object.entries({ 'cpu.stat': 'usage_usec 1\n', 'memory.current': `${bytes}\n`, ...files }).map(
      ([name, text]) => [`sys/fs/cgroup/${path}/${name}`, text],
    ),
  );

/** A machine with ten idle services, and the volume dm-0 on the disk sda. */
function startMachine(options: SlowSourceOptions = {}) {
  const clock = new FakeClock();
  const logger = new MemoryLogger();
  const root = writeTree({
    'etc/passwd': 'postgres:x:105:105::/:/bin/sh\n',
    'proc/7/status': 'Uid:\t105\t105\t105\t105\n',
    'sys/fs/cgroup/cgroup.controllers': 'cpu io memory\n',
    'sys/block/sda/size': '1\n',
    'sys/block/dm-0/slaves/sda': '',
  });
  for (let i = 0; i < 10; i++)
    writeTree(cgroup(`idle${i}.service`, 1_000 + i, { 'io.stat': '', 'cgroup.procs': '7\n' }), root);
  mkdirSync(`${root}/sys/dev/block`, { recursive: true });
  symlinkSync('../../block/sda', `${root}/sys/dev/block/8:0`);
  symlinkSync('../../block/dm-0', `${root}/sys/dev/block/253:0`);
  const source = slowSources(
    hostPaths(root),
    { disabledSources: ['systemd', 'clock'], ...options },
    clock,
    logger,
  );
  const read = async (files: Files, pattern: RegExp): Promise<object> => {
    writeTree(files, root);
    await clock.advance(10_000);
    const reading = await source['cgroups']?.read();
    const values = Object.entries(reading === undefined ? {} : selectedValues(reading));
    return Object.fromEntries(values.filter(([key]) => pattern.test(key)));
  };
  return { read, logger };
}

test('an idle machine has details for its three largest cgroups, unless they are turned off', async () => {
  const details = /_info|_per_second/;
  expect(Object.keys(await startMachine().read({}, details))).toHaveLength(3 * 3);
  expect(await startMachine({ disabledSources: ['cgroup-details'] }).read({}, details)).toEqual({});
});

test('a small service that writes has its user, and its I/O counts once on a layered device', async () => {
  const { read } = startMachine();
  const database = (bytes: number): Files => {
    const counts = `rbytes=${bytes / 10} wbytes=${bytes} rios=1 wios=1 dbytes=0 dios=0`;
    const files = { 'io.stat': `253:0 ${counts}\n8:0 ${counts}\n`, 'main/cgroup.procs': '0\n7\n' };
    return cgroup('system.slice/db.service', 1, files);
  };
  await read(database(1e9), /db/);
  expect(await read(database(1e9 + 5e7), /(info|second).*"db"/)).toEqual({
    'cgroup_read_bytes_per_second{kind="service",name="db"}': 5e5,
    'cgroup_written_bytes_per_second{kind="service",name="db"}': 5e6,
    'cgroup_info{kind="service",name="db",user="postgres"}': 1,
  });
});

test('a cgroup without I/O accounting has no I/O series', async () => {
  expect(await startMachine().read(cgroup('big.service', 1e9), /second.*big/)).toEqual({});
});

test('containers are named without a socket', async () => {
  const files = {
    ...cgroup(`kubepods.slice/cri-containerd-${idOf('a')}.scope`, 1),
    [`var/log/containers/web-7d4b9_shop_nginx-proxy-${idOf('a')}.log`]: '',
    ...cgroup(`machine.slice/libpod-${idOf('b')}.scope`, 1),
    ...cgroup(`machine.slice/libpod-conmon-${idOf('b')}.scope`, 1, { 'cgroup.procs': '9\n' }),
    'proc/9/cmdline': `/usr/bin/conmon\0--api-version\u00001\0-c\0${idOf('b')}\0-n\0search\0-l\0journald\0`,
    ...cgroup(`system.slice/shop.service/libpod-payload-${idOf('d')}`, 1),
    ...cgroup('system.slice/shop.service/runtime', 1, { 'cgroup.procs': '7\n12\n' }),
    'proc/12/cmdline': `/usr/bin/conmon\0-c\0${idOf('d')}\0-n\0systemd-shop\0`,
    ...cgroup(`system.slice/docker-${idOf('c')}.scope`, 1),
    [`var/lib/docker/containers/${idOf('c')}/config.v2.json`]: JSON.stringify({
      Config: { Env: ['A="Name":"/hunter2"'] },
      Name: '/shop-db-1',
      MountPoints: { '/data': { Name: 'volume' } },
    }),
  };
  expect(await startMachine().read(files, /info.*container/)).toEqual({
    'cgroup_info{kind="container",name="aaaaaaaaaaaa",title="shop/web-7d4b9/nginx-proxy"}': 1,
    'cgroup_info{kind="container",name="bbbbbbbbbbbb",title="search"}': 1,
    'cgroup_info{kind="container",name="cccccccccccc",title="shop-db-1"}': 1,
    'cgroup_info{kind="container",name="dddddddddddd",title="systemd-shop"}': 1,
  });
});

test('unreadable names of Docker are logged once, and the containers keep their other series', async () => {
  const { read, logger } = startMachine();
  const files = cgroup(`docker/${idOf('c')}`, 5);
  await read(files, /ccc/);
  expect(await read(files, /(info|memory).*ccc/)).toEqual({
    'cgroup_memory_bytes{kind="container",name="cccccccccccc"}': 5,
  });
  expect(logger.lines.map(({ message }) => message)).toEqual([expect.stringContaining('--docker-socket')]);
});

test("a container is named through Docker's socket on request, and keeps the name in an outage", async () => {
  const dockerSocket = `${writeTree({})}/docker.sock`;
  const requests: string[] = [];
  const server = createServer((request, response) => {
    requests.push(`${request.method} ${request.url}`);
    response.end(requests.length > 1 ? '[{' : JSON.stringify([{ Id: idOf('c'), Names: ['/web/db', '/db'] }]));
  });
  await once(server.listen(dockerSocket), 'listening');
  onTestFinished(() => void server.close());
  const { read } = startMachine({ dockerSocket });
  for (let i = 0; i < 8; i++)
    expect(await read(cgroup(`docker/${idOf('c')}`, 5), /info.*ccc/)).toEqual({
      'cgroup_info{kind="container",name="cccccccccccc",title="db"}': 1,
    });
  expect(requests).toEqual(Array.from({ length: 4 }, () => 'GET /containers/json'));
});
