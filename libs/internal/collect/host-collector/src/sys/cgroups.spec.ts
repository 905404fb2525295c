import { expect, test } from 'vitest';
import { FakeClock, MemoryLogger } from '@ringwatch/kernel/fake';
import { slowSources } from '../extra/slow-sources.ts';
import { selectedValues, writeTree } from '../fixture-tree.suite.ts';
import { hostPaths } from '../host-paths.ts';
import { cgroupSource } from './cgroups.ts';

const V2 = { 'fs/cgroup/cgroup.controllers': 'cpu memory\n' };
const cgroup = (path: string, seconds: number, bytes?: number): Record<string, string> => ({
  [`fs/cgroup/${path}/cpu.stat`]: `usage_usec ${seconds * 1e6}\nuser_usec 1\nsystem_usec 1\n`,
  ...(bytes !== undefined && { [`fs/cgroup/${path}/memory.current`]: `${bytes}\n` }),
});

test('services and the containers of each engine are reported, without slices or child cgroups', async () => {
  const id = (digit: string): string => digit.repeat(64);
  const pod = 'kubepods.slice/kubepods-burstable.slice/kubepods-burstable-pod1.slice';
  const sys = writeTree({
    ...V2,
    ...cgroup('system.slice', 9, 99),
    ...cgroup('system.slice/nginx.service', 1, 1),
    ...cgroup('system.slice/nginx.service/inner.service', 1, 99),
    ...cgroup(`system.slice/docker-${id('a')}.scope`, 1, 2),
    ...cgroup(`${pod}/cri-containerd-${id('b')}.scope`, 1, 3),
    ...cgroup(`${pod}/crio-conmon-${id('b')}.scope`, 1, 99),
    ...cgroup(`docker/${id('c')}`, 1, 4),
    ...cgroup('lxc.payload.web', 1, 5),
    ...cgroup('user.slice/user-0.slice/session-3.scope', 1, 99),
  });
  const values = selectedValues(await cgroupSource(sys, new FakeClock()).read());
  expect(Object.fromEntries(Object.entries(values).filter(([key]) => key.includes('memory')))).toEqual({
    'cgroup_memory_bytes{kind="service",name="nginx"}': 1,
    'cgroup_memory_bytes{kind="container",name="aaaaaaaaaaaa"}': 2,
    'cgroup_memory_bytes{kind="container",name="bbbbbbbbbbbb"}': 3,
    'cgroup_memory_bytes{kind="container",name="cccccccccccc"}': 4,
    'cgroup_memory_bytes{kind="container",name="web"}': 5,
  });
});

test('nested containers and the services of a guest do not count for their host', async () => {
  const id = (digit: string): string => digit.repeat(64);
  const user = 'user.slice/user-1000.slice/user@1000.service';
  const sys = writeTree({
    ...V2,
    ...cgroup('system.slice/nginx.service', 1, 10),
    ...cgroup('lxc/101', 1, 2_700),
    ...cgroup('lxc/101/ns/system.slice/nginx.service', 1, 2_000),
    ...cgroup(`lxc/101/ns/system.slice/docker-${id('a')}.scope`, 1, 500),
    ...cgroup('lxc/101/ns/lxc.payload.web', 1, 100),
    ...cgroup('lxc.monitor/101', 1, 99),
    ...cgroup('lxc.payload/web', 1, 7),
    ...cgroup(user, 1, 1_000),
    ...cgroup(`${user}/user.slice/libpod-${id('b')}.scope`, 1, 600),
    ...cgroup(`${user}/user.slice/libpod-${id('b')}.scope/container`, 1, 600),
    ...cgroup(`${user}/user.slice/libpod-conmon-${id('b')}.scope`, 1, 5),
    ...cgroup(`${user}/app.slice/shop.service/libpod-payload-${id('c')}`, 1, 300),
    ...cgroup('system.slice/containerd.service', 1, 50),
    ...cgroup(`system.slice/containerd.service/kubepods-pod1.slice:cri-containerd:${id('d')}`, 1, 30),
    ...cgroup('machine.slice/systemd-nspawn@build.service', 1, 40),
    ...cgroup('machine.slice/systemd-nspawn@build.service/payload/system.slice/nginx.service', 1, 39),
  });
  const values = selectedValues(await cgroupSource(sys, new FakeClock()).read());
  expect(Object.fromEntries(Object.entries(values).filter(([key]) => key.includes('memory')))).toEqual({
    'cgroup_memory_bytes{kind="service",name="nginx"}': 10,
    'cgroup_memory_bytes{kind="container",name="101"}': 2_100,
    'cgroup_memory_bytes{kind="container",name="aaaaaaaaaaaa"}': 500,
    'cgroup_memory_bytes{kind="container",name="101/web"}': 100,
    'cgroup_memory_bytes{kind="container",name="web"}': 7,
    'cgroup_memory_bytes{kind="service",name="user@1000"}': 100,
    'cgroup_memory_bytes{kind="container",name="bbbbbbbbbbbb"}': 600,
    'cgroup_memory_bytes{kind="container",name="cccccccccccc"}': 300,
    'cgroup_memory_bytes{kind="service",name="containerd"}': 20,
    'cgroup_memory_bytes{kind="container",name="dddddddddddd"}': 30,
    'cgroup_memory_bytes{kind="container",name="build"}': 40,
  });
});

test('CPU usage is the cores used since the previous reading, also after a restart', async () => {
  const clock = new FakeClock();
  const sys = writeTree({ 'fs/cgroup/unified/cgroup.controllers': '' });
  const source = cgroupSource(sys, clock);
  const ratios = [];
  for (const seconds of [100, 115, 2]) {
    writeTree(cgroup('unified/db.service', seconds), sys);
    ratios.push((await source.read()).values.get('cgroup_cpu_ratio{kind="service",name="db"}'));
    await clock.advance(10_000);
  }
  expect(ratios).toEqual([Number.NaN, 1.5, 0.2]);
});

test('of 200 services at most 32 are reported, and only a much busier service replaces one', async () => {
  const clock = new FakeClock();
  const sys = writeTree(V2);
  const source = cgroupSource(sys, clock);
  const read = async (cpuOf: (i: number) => number): Promise<string[]> => {
    for (let i = 0; i < 200; i++) writeTree(cgroup(`s${i}.service`, cpuOf(i), 1_000 - i), sys);
    await clock.advance(10_000);
    return Object.keys(selectedValues(await source.read())).sort();
  };
  const first = await read((i) => i);
  expect(first).toHaveLength(2 * 32);
  expect(await read((i) => i + (i === 100 ? 1.5 : 1))).toEqual(first);
  const busy = await read((i) => i + (i === 100 ? 9 : 2));
  expect(busy).toContain('cgroup_cpu_ratio{kind="service",name="s100"}');
  expect(busy).toHaveLength(2 * 32);
});

test('a machine with cgroup v1 only has no series', async () => {
  const sys = writeTree(cgroup('cpu/db.service', 1, 1));
  expect(selectedValues(await cgroupSource(sys, new FakeClock()).read())).toEqual({});
});

test('a new container leads its first reading, with the CPU time that its host then lacks', async () => {
  const clock = new FakeClock();
  const root = writeTree({});
  writeTree({ ...V2, ...cgroup('user@1000.service', 100, 1) }, `${root}/sys`);
  const source = slowSources(hostPaths(root), {}, clock, new MemoryLogger())['cgroups'];
  await source?.read();
  await clock.advance(10_000);
  const container = cgroup(`user@1000.service/user.slice/libpod-${'a'.repeat(64)}.scope`, 8, 1);
  writeTree({ ...container, ...cgroup('user@1000.service', 109, 2) }, `${root}/sys`);
  const reading = await source?.read();
  const key = 'cgroup_cpu_ratio{kind="container",name="aaaaaaaaaaaa"}';
  expect(reading?.leading).toContain(key);
  expect(reading?.values.get(key)).toBe(0.8);
  expect(reading?.values.get('cgroup_cpu_ratio{kind="service",name="user@1000"}')).toBe(0.1);
});
