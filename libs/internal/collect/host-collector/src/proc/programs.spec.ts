import { rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { FakeClock } from '@ringwatch/kernel/fake';
import { LINGER_MS } from '../extra/notable.ts';
import { selectedValues, writeTree } from '../fixture-tree.suite.ts';
import { processSource } from './processes.ts';
import { Programs } from './programs.ts';
import { UserNames } from './user-names.ts';

interface Process {
  readonly command: string;
  readonly cgroup?: string;
  readonly uid?: number;
  readonly parent?: number;
  readonly start?: number;
  readonly ticks?: number;
  readonly childTicks?: number;
  readonly childFaults?: number;
  readonly pages?: number;
  /** Undefined if the agent may not read the I/O. */
  readonly written?: number;
}

function filesOf(pid: string, process: Process): Record<string, string> {
  const { command, uid = 0, parent = 1, start = 1, ticks = 0, childFaults = 0, pages = 1, written } = process;
  const words = command.split(' ');
  const counts = `0 ${childFaults} 0 0 ${ticks} 0 ${process.childTicks ?? 0} 0 0 0 1 0 ${start} 5 ${pages} 0`;
  const io = `wchar: 7\nread_bytes: 4096\nwrite_bytes: ${written}\ncancelled_write_bytes: 0\n`;
  return {
    [`proc/${pid}/stat`]: `${pid} (${words[0]}) S ${parent} 1 1 0 0 0 ${counts}\n`,
    [`proc/${pid}/cmdline`]: `${words.join('\0')}\0`,
    [`proc/${pid}/cgroup`]: `1:net_cls:/\n0::${process.cgroup ?? '/'}\n`,
    [`proc/${pid}/status`]: `Name:\t${words[0]}\nUid:\t0\t${uid}\t${uid}\t${uid}\n`,
    ...(written !== undefined && { [`proc/${pid}/io`]: io }),
  };
}

/** Ten idle programs, which are larger than any other. */
const DAEMONS = Object.fromEntries(
  Array.from({ length: 10 }, (_, i) => [i + 1, { command: `daemon${i}`, pages: 100 + i, written: 0 }]),
);

/** Returns a function that reads the machine 10 s later, with the daemons and the given processes. */
function startMachine(): (processes: Record<number, Process>, afterMs?: number) => Promise<object> {
  const clock = new FakeClock();
  const root = writeTree({ 'etc/passwd': 'root:x:0:0::/root:/bin/sh\nbilling:x:1000:1000::/srv:/bin/sh\n' });
  const proc = `${root}/proc`;
  const source = processSource(
    proc,
    clock,
    new Programs(proc, new UserNames(`${root}/etc/passwd`, proc, clock)),
  );
  return async (processes, afterMs = 10_000) => {
    rmSync(proc, { recursive: true, force: true });
    for (const [pid, process] of Object.entries<Process>({ ...DAEMONS, ...processes }))
      writeTree(filesOf(pid, process), root);
    await clock.advance(afterMs);
    const values = Object.entries(selectedValues(await source.read()));
    return Object.fromEntries(values.filter(([key]) => key.startsWith('program_')));
  };
}

const listKeys = (values: object, part: string): string[] =>
  Object.keys(values).filter((key) => key.includes(part));

test('an idle machine reports only its four largest programs', async () => {
  const read = startMachine();
  await read({});
  expect(Object.keys(await read({}))).toHaveLength(4 * 4);
});

test('processes are summed by script and user, and unreadable I/O has no series', async () => {
  const read = startMachine();
  const scripts = (ticks: number): Record<number, Process> => ({
    20: { command: 'python3 invoice_export.py --token hunter2', uid: 1_000, ticks },
    21: { command: 'python3 invoice_export.py', uid: 1_000, ticks },
    22: { command: 'python3 invoice_export.py', uid: 4_242, ticks },
    23: { command: 'python3 mailer.py', ticks },
  });
  await read(scripts(0));
  const values = await read(scripts(500));
  expect(values).toMatchObject({
    'program_cpu_ratio{program="python3 invoice_export.py",user="billing"}': 1,
    'program_cpu_ratio{program="python3 invoice_export.py",user="4242"}': 0.5,
    'program_cpu_ratio{program="python3 mailer.py",user="root"}': 0.5,
  });
  expect(listKeys(values, 'per_second{program="python3')).toEqual([]);
});

test('a new script is selected in its first reading if it leads, and otherwise in its second', async () => {
  const read = startMachine();
  const scripts = {
    20: { command: 'python3 leak.py', start: 9, pages: 200_000 },
    21: { command: 'python3 tie.py', start: 9, pages: 190_000 },
    22: { command: 'python3 cache.py', start: 9, pages: 100_000 },
  };
  await read({});
  const first = await read(scripts);
  expect(listKeys(first, 'leak.py')).toHaveLength(2);
  expect(listKeys(first, 'tie.py')).toHaveLength(2);
  expect(listKeys(first, 'cache.py')).toEqual([]);
  expect(listKeys(await read(scripts), 'cache.py')).toHaveLength(2);
});

test('a program that only writes is selected, until it has been idle for a while', async () => {
  const read = startMachine();
  const writer = (written: number): Record<number, Process> => ({ 20: { command: 'dd', start: 9, written } });
  const key = 'program_written_bytes_per_second{program="dd",user="root"}';
  await read({});
  await read(writer(1e7));
  expect(await read(writer(6e7))).toMatchObject({ [key]: 5e6 });
  expect(await read(writer(11e7))).toMatchObject({ [key]: 5e6 });
  expect(await read(writer(11e7))).toMatchObject({ [key]: 0 });
  expect(listKeys(await read(writer(11e7), LINGER_MS), '"dd"')).toEqual([]);
});

test('a script is charged for the I/O of its exited children that no reading has seen', async () => {
  const read = startMachine();
  const script = { command: 'sh backup.sh', pages: 1_000, written: 0 };
  const children = (written: number): Record<number, Process> => ({
    20: script,
    21: { command: 'timeout', parent: 20, written: 0 },
    22: { command: 'tar', parent: 21, written },
  });
  await read(children(0));
  await read(children(9e9));
  expect(await read({ 20: { ...script, childFaults: 50, written: 9e9 + 1e7 } })).toMatchObject({
    'program_written_bytes_per_second{program="sh backup.sh",user="root"}': 1e6,
  });
});

test('a script whose short-lived children use a core has that core', async () => {
  const read = startMachine();
  await read({ 20: { command: 'sh convert.sh', childTicks: 7_000 } });
  expect(await read({ 20: { command: 'sh convert.sh', ticks: 5, childTicks: 7_995 } })).toMatchObject({
    'program_cpu_ratio{program="sh convert.sh",user="root"}': 1,
  });
});

test("a guest's program is not added to the host's", async () => {
  const nginx = (cgroup: string): Process => ({ command: 'nginx', pages: 1_000, cgroup });
  const values = await startMachine()({
    20: nginx('/system.slice/nginx.service'),
    21: nginx('/lxc/101/ns/system.slice/nginx.service'),
    22: nginx(`/lxc/101/ns/system.slice/docker-${'a'.repeat(64)}.scope`),
    23: nginx(`/../../user.slice/user@1000.service/user.slice/libpod-${'b'.repeat(64)}.scope/container`),
  });
  expect(listKeys(values, 'resident').sort()).toEqual([
    'program_resident_bytes{container="101",program="nginx",user="root"}',
    'program_resident_bytes{container="aaaaaaaaaaaa",program="nginx",user="root"}',
    'program_resident_bytes{container="bbbbbbbbbbbb",program="nginx",user="root"}',
    'program_resident_bytes{program="nginx",user="root"}',
  ]);
});

test('the programs of a machine that is itself a container have no container', async () => {
  const values = await startMachine()({
    1: { command: 'init', pages: 1_000, cgroup: '/lxc/101/init.scope' },
  });
  expect(listKeys(values, 'resident')).toContain('program_resident_bytes{program="init",user="root"}');
});

test('a reused process id gets the name of its new program', async () => {
  const read = startMachine();
  await read({ 20: { command: 'python3 old.py', pages: 1_000 } });
  await read({ 20: { command: 'python3 old.py', pages: 1_000 } });
  await read({ 20: { command: 'python3 new.py', pages: 1e6, start: 9 } });
  const values = await read({ 20: { command: 'python3 new.py', pages: 1e6, start: 9 } });
  expect(listKeys(values, 'old.py')).toEqual([]);
  expect(listKeys(values, 'new.py')).toHaveLength(2);
});

test('the main class is found after a long class path', async () => {
  const command = `java -cp ${'/opt/kafka/libs/a.jar:'.repeat(500)} kafka.Kafka`;
  expect(listKeys(await startMachine()({ 20: { command, pages: 1_000 } }), 'java kafka.Kafka')).toHaveLength(
    2,
  );
});
