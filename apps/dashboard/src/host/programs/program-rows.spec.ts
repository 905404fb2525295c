import { expect, test } from 'vitest';
import { findTopRow, listProgramSeries, readRows, sortRows, type ProgramRow } from './program-rows.ts';

/** Each series has one value per point. */
function rowsAt(at: number, columns: Readonly<Record<string, readonly (number | null)[]>>): ProgramRow[] {
  return readRows(listProgramSeries(Object.keys(columns)), { column: (key) => columns[key] ?? [] }, at);
}

const namesOf = (rows: readonly ProgramRow[]): string[] => rows.map(({ name }) => name);

test('a program has one row per user, and a zero is not an absent value', () => {
  const rows = rowsAt(0, {
    'program_cpu_ratio{program="bash",user="a"}': [0.5],
    'program_written_bytes_per_second{program="bash",user="a"}': [0],
    'program_cpu_ratio{program="bash",user="b"}': [0.25],
  });
  expect(rows.map(({ user, cpu, written }) => [user, cpu, written])).toEqual([
    ['a', 0.5, 0],
    ['b', 0.25, undefined],
  ]);
});

test('each time uses the most detailed series, across an upgrade of the agent', () => {
  const columns = {
    'process_group_cpu_ratio{name="MainThread"}': [1, 1, 1],
    'process_group_cpu_ratio{name="python3"}': [1, 1, 1],
    'process_group_program_cpu_ratio{name="MainThread",program="node api.js"}': [null, 1, 1],
    'program_cpu_ratio{program="python3 export.py",user="a"}': [null, null, 1],
  };
  expect(namesOf(rowsAt(0, columns))).toEqual(['MainThread', 'python3']);
  expect(namesOf(rowsAt(1, columns))).toEqual(['python3', 'node api.js']);
  expect(namesOf(rowsAt(2, columns))).toEqual(['python3 export.py']);
  expect(rowsAt(-1, columns)).toEqual([]);
});

test('a container has the title of that time, or else its id', () => {
  const columns = {
    'cgroup_memory_bytes{kind="container",name="3f2a"}': [1, 1, 1],
    'cgroup_info{kind="container",name="3f2a",title="cache",user="redis"}': [null, 1, null],
    'cgroup_info{kind="container",name="3f2a",title="renamed"}': [null, null, 1],
    'cgroup_info{kind="service",name="idle"}': [1, 1, 1],
  };
  expect(namesOf(rowsAt(0, columns))).toEqual(['3f2a']);
  expect(rowsAt(1, columns)).toMatchObject([{ name: 'cache', alias: '3f2a', user: 'redis' }]);
  expect(namesOf(rowsAt(2, columns))).toEqual(['renamed']);
});

test('a program has one row per container, which its name states', () => {
  const rows = rowsAt(0, {
    'program_resident_bytes{program="nginx",user="root"}': [10],
    'program_resident_bytes{container="101",program="nginx",user="root"}': [2_000],
    'program_resident_bytes{container="3f2a",program="nginx",user="root"}': [30],
    'cgroup_info{kind="container",name="3f2a",title="shop"}': [1],
  });
  expect(namesOf(rows)).toEqual(['nginx', 'nginx in 101', 'nginx in shop']);
});

const ROWS: readonly ProgramRow[] = [
  { id: '1', kind: 'program', name: 'unread', memory: 5 },
  { id: '2', kind: 'program', name: 'writer', memory: 1, written: 10 },
  { id: '3', kind: 'service', name: 'cron', memory: 90, written: 11 },
];

test('absent values are last in both directions', () => {
  expect(namesOf(sortRows(ROWS, 'written'))).toEqual(['cron', 'writer', 'unread']);
  expect(namesOf(sortRows(ROWS, 'written', true))).toEqual(['writer', 'cron', 'unread']);
  expect(namesOf(sortRows(ROWS, 'name'))).toEqual(['cron', 'unread', 'writer']);
});

test('the top consumer is a program, unless only a service explains the writes', () => {
  const database = { id: '4', kind: 'service', name: 'database', written: 100 };
  expect(findTopRow(ROWS, 'memory')?.name).toBe('unread');
  expect(findTopRow(ROWS, 'written')?.name).toBe('writer');
  expect(findTopRow([...ROWS, database], 'written')?.name).toBe('database');
  expect(findTopRow(ROWS, 'read')).toBeUndefined();
});
