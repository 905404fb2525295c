/** Joins the series of programs, services and containers into the rows of a table. */
import { parseSeriesKey } from '@ringwatch/metrics';
import { naturalOrder } from '../../format/natural-order.ts';
import type { ProgramColumn } from '../host-params.ts';
import type { HostWindow } from '../host-window.ts';

export type Resource = Exclude<ProgramColumn, 'name' | 'kind' | 'user'>;

/** A resource is absent if the agent did not report it. */
export interface ProgramRow extends Partial<Readonly<Record<Resource, number>>> {
  /** Distinguishes the rows of one time. */
  readonly id: string;
  readonly name: string;
  /** `program`, `service` or `container`. */
  readonly kind: string;
  readonly user?: string | undefined;
  /** The id of a container that is shown by its title. */
  readonly alias?: string | undefined;
}

/** `group` sums the processes of a name, and `member` splits that sum. A host may lack `program`. */
type Family = 'program' | 'cgroup' | 'group' | 'member';

export interface ProgramSeries {
  readonly key: string;
  readonly family: Family;
  readonly measure: Resource | 'info';
  readonly labels: Readonly<Record<string, string>>;
}

const METRICS = new Map<string, readonly [Family, ProgramSeries['measure']]>([
  ['program_cpu_ratio', ['program', 'cpu']],
  ['program_resident_bytes', ['program', 'memory']],
  ['program_read_bytes_per_second', ['program', 'read']],
  ['program_written_bytes_per_second', ['program', 'written']],
  ['cgroup_cpu_ratio', ['cgroup', 'cpu']],
  ['cgroup_memory_bytes', ['cgroup', 'memory']],
  ['cgroup_read_bytes_per_second', ['cgroup', 'read']],
  ['cgroup_written_bytes_per_second', ['cgroup', 'written']],
  ['cgroup_info', ['cgroup', 'info']],
  ['process_group_cpu_ratio', ['group', 'cpu']],
  ['process_group_resident_bytes', ['group', 'memory']],
  ['process_group_program_cpu_ratio', ['member', 'cpu']],
  ['process_group_program_resident_bytes', ['member', 'memory']],
]);

/** A service or container is the top writer only if it exceeds every program by this factor. */
const CGROUP_FACTOR = 2;

export function listProgramSeries(keys: readonly string[]): ProgramSeries[] {
  return keys.flatMap((key) => {
    const { name, labels } = parseSeriesKey(key);
    const known = METRICS.get(name);
    if (known === undefined) return [];
    const [family, measure] = known;
    return [{ key, family, measure, labels: Object.fromEntries(labels) }];
  });
}

/** Returns the rows that have a value at the point with the index `at`. */
export function readRows(
  all: readonly ProgramSeries[],
  window: Pick<HostWindow, 'column'>,
  at: number,
): ProgramRow[] {
  const present = all.filter(({ key }) => typeof window.column(key)[at] === 'number');
  const rows = new Map<string, ProgramRow>();
  const infos = present.filter(({ measure }) => measure === 'info');
  const titles = new Map(infos.map(({ labels }) => [labels['name'], labels['title']]));
  for (const series of omitDuplicates(present).filter(({ measure }) => measure !== 'info')) {
    const subject = identify(series, titles.get(series.labels['container']));
    const row = rows.get(subject.id) ?? subject;
    rows.set(subject.id, { ...row, [series.measure]: window.column(series.key)[at] });
  }
  for (const series of infos) {
    const row = rows.get(identify(series).id);
    if (row === undefined) continue;
    const { title, user } = series.labels;
    rows.set(row.id, { ...row, user, ...(title && { name: title, alias: row.name }) });
  }
  return [...rows.values()];
}

/** Keeps the most detailed family that describes each process. */
function omitDuplicates(present: readonly ProgramSeries[]): ProgramSeries[] {
  if (present.some(({ family }) => family === 'program'))
    return present.filter(({ family }) => family === 'program' || family === 'cgroup');
  const split = new Set(
    present.filter(({ family }) => family === 'member').map(({ labels }) => labels['name']),
  );
  return present.filter(({ family, labels }) => family !== 'group' || !split.has(labels['name']));
}

function identify({ family, labels }: ProgramSeries, containerTitle?: string): ProgramRow {
  const isCgroup = family === 'cgroup';
  const kind = isCgroup ? (labels['kind'] ?? 'service') : 'program';
  const name = labels['program'] ?? labels['name'] ?? '';
  const user = isCgroup ? undefined : labels['user'];
  const { container } = labels;
  const id = JSON.stringify([kind, name, user, container]);
  return { id, name: container ? `${name} in ${containerTitle ?? container}` : name, kind, user };
}

export function isResource(column: ProgramColumn): column is Resource {
  return column !== 'name' && column !== 'kind' && column !== 'user';
}

/** Sorts resources in descending order, and texts in ascending order. Absent values are always last. */
export function sortRows(
  rows: readonly ProgramRow[],
  column: ProgramColumn,
  isReversed = false,
): ProgramRow[] {
  const compare = (a: ProgramRow, b: ProgramRow): number =>
    isResource(column) ? (b[column] ?? 0) - (a[column] ?? 0) : naturalOrder(a[column] ?? '', b[column] ?? '');
  const sign = isReversed ? -1 : 1;
  return rows.toSorted(
    (a, b) =>
      Number(a[column] === undefined) - Number(b[column] === undefined) ||
      sign * compare(a, b) ||
      naturalOrder(a.id, b.id),
  );
}

/**
 * Returns the largest consumer of a resource. A program is more specific than its service, but the agent may
 * be unable to read its I/O.
 */
export function findTopRow(rows: readonly ProgramRow[], resource: Resource): ProgramRow | undefined {
  const ranked = sortRows(rows, resource).filter((row) => (row[resource] ?? 0) > 0);
  const program = ranked.find(({ kind }) => kind === 'program');
  const isCgroupAhead = (ranked[0]?.[resource] ?? 0) > CGROUP_FACTOR * (program?.[resource] ?? 0);
  return program === undefined || (resource === 'written' && isCgroupAhead) ? ranked[0] : program;
}
