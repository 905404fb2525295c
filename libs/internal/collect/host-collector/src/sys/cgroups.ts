/**
 * CPU and memory of the busiest systemd services and containers, from the cgroup v2 hierarchy.
 *
 * 1. A service or container includes its child cgroups, except the containers among them. The services of a
 *    guest are part of that guest.
 * 2. A container is named by the first 12 digits of its id, and cgroup-details.ts adds its name.
 * 3. cgroupfs is in memory and is read on the main thread, in slices that keep the event loop responsive.
 */
import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { setImmediate as nextTick } from 'node:timers/promises';
import type { Clock } from '@ringwatch/kernel';
import type { Labels } from '@ringwatch/metrics';
import { nameContainer } from '../containers/container-cgroups.ts';
import { Busiest, joinReadings } from '../extra/busiest.ts';
import { addIo, NO_IO, subtractIo } from '../extra/disk-io.ts';
import { NO_READING, type SlowSource } from '../extra/extra-source.ts';
import { seriesKeyOf } from '../proc/series-keys.ts';
import { ifPresent, readText } from '../read-text.ts';
import { listChildren, type CgroupDetails, type CgroupUsage } from './cgroup-details.ts';

/** Maximum cgroups visited in one reading, and again within services and containers. */
const CGROUPS_MAX = 4_096;
const DEPTH_MAX = 12;
const SLICE_CGROUPS = 32;

type UnitLabels = Readonly<Record<'kind' | 'name', string>>;
type Usage = Pick<CgroupUsage, 'cpuSeconds' | 'bytes' | 'io'>;

interface Folder {
  readonly path: string;
  readonly depth: number;
  /** The path of the innermost service or container that is or contains the folder. */
  readonly unitPath?: string | undefined;
  /** The name of the innermost such container. */
  readonly container?: string | undefined;
}

/** @param outerPath the path of the enclosing service or container. */
type Visitor = (path: string, labels: UnitLabels, outerPath: string | undefined) => void;

/** @param sys where sysfs is mounted. */
export function cgroupSource(sys: string, clock: Clock, details?: CgroupDetails): SlowSource {
  const busiest = new Busiest({
    cpuMetric: 'cgroup_cpu_ratio',
    memoryMetric: 'cgroup_memory_bytes',
    byCpu: 16,
    byMemory: 16,
  });
  /** The CPU time of each cgroup in the previous reading, by path. */
  let previous: ReadonlyMap<string, number> = new Map();
  /** Whether a cgroup that the previous reading lacks is new, so that all its CPU time is recent. */
  let hasSeenAll = true;
  return {
    periodMs: 10_000,
    isCpuBound: true,
    async read() {
      // A machine in hybrid mode mounts version 2 at `unified`.
      const roots = [`${sys}/fs/cgroup`, `${sys}/fs/cgroup/unified`];
      const root = roots.find((path) => existsSync(`${path}/cgroup.controllers`));
      if (root === undefined) return NO_READING;
      const startMs = clock.monotonicMs();
      const current = new Map<string, number>();
      const units = new Map<string, Usage & { readonly labels: UnitLabels }>();
      const visit: Visitor = (path, labels, outerPath) => {
        const stat = ifPresent(() => readText(`${path}/cpu.stat`)) ?? '';
        const seconds = Number(/^usage_usec (\d+)$/m.exec(stat)?.[1]) / 1e6;
        if (Number.isNaN(seconds)) return;
        current.set(path, seconds);
        const before = previous.get(path) ?? (hasSeenAll ? 0 : seconds);
        // A restarted service has a new cgroup at the same path, whose counter starts at zero.
        const cpuSeconds = seconds >= before ? seconds - before : seconds;
        const bytes = Number.parseInt(ifPresent(() => readText(`${path}/memory.current`)) ?? '', 10);
        const unit = { labels, cpuSeconds, bytes, io: details?.readIo(path) };
        units.set(path, unit);
        const outer = units.get(outerPath ?? '');
        if (outer !== undefined) subtractUsage(outer, unit);
      };
      const unitFolders: Folder[] = [];
      const isComplete = await walk([{ path: root, depth: 0 }], unitFolders, visit);
      // A nested container beyond the limit still counts for its host, so that limit is not a problem.
      const hasSearchedAll = await walk(unitFolders, unitFolders, visit);
      hasSeenAll = isComplete && hasSearchedAll;
      previous = current;
      const groups = new Map<string, CgroupUsage>();
      for (const [path, unit] of units) addUnit(groups, path, unit.labels, unit);
      const problems = isComplete ? [] : [`cgroups beyond ${CGROUPS_MAX} are skipped`];
      const usage = busiest.readingOf(groups, startMs);
      if (details === undefined) return { ...usage, problems };
      const isReported = (labels: Labels): boolean =>
        usage.select?.().includes(seriesKeyOf('cgroup_cpu_ratio', labels)) ?? true;
      return { ...joinReadings([usage, await details.read(groups, startMs, isReported)]), problems };
    },
  };
}

function subtractUsage(outer: Usage, { cpuSeconds, bytes, io = NO_IO }: Usage): void {
  outer.cpuSeconds = Math.max(0, outer.cpuSeconds - cpuSeconds);
  outer.bytes = Math.max(0, outer.bytes - (bytes || 0));
  outer.io &&= subtractIo(outer.io, io);
}

function addUnit(groups: Map<string, CgroupUsage>, path: string, labels: UnitLabels, usage: Usage): void {
  const empty: CgroupUsage = { labels, paths: [], cpuSeconds: 0, bytes: 0, io: undefined };
  const group = groups.getOrInsert(`${labels.kind}/${labels.name}`, empty);
  group.paths.push(path);
  group.cpuSeconds += usage.cpuSeconds;
  group.bytes += usage.bytes;
  if (usage.io !== undefined) group.io = addIo(group.io ?? NO_IO, usage.io);
}

/**
 * Visits the services and containers below the folders of `queue`, breadth first.
 * @param unitFolders receives the folders of these services and containers.
 * @returns false if it stopped at the limit.
 */
async function walk(queue: Folder[], unitFolders: Folder[], visit: Visitor): Promise<boolean> {
  let visited = 0;
  for (const [i, parent] of queue.entries()) {
    if (i % SLICE_CGROUPS === 0) await nextTick();
    for (const name of parent.depth < DEPTH_MAX ? listChildren(parent.path) : []) {
      if (++visited > CGROUPS_MAX) return false;
      if (visited % SLICE_CGROUPS === 0) await nextTick();
      const folder = { ...parent, path: `${parent.path}/${name}`, depth: parent.depth + 1 };
      const labels = labelsOf(parent, name);
      if (labels === undefined) {
        queue.push(folder);
        continue;
      }
      visit(folder.path, labels, parent.unitPath);
      const container = labels.kind === 'container' ? labels.name : undefined;
      unitFolders.push({ ...folder, unitPath: folder.path, container });
    }
  }
  return true;
}

function labelsOf({ path, unitPath, container }: Folder, folder: string): UnitLabels | undefined {
  const name = nameContainer(basename(path), folder, container);
  if (name !== undefined) return { kind: 'container', name };
  if (unitPath !== undefined || !folder.endsWith('.service')) return undefined;
  return { kind: 'service', name: folder.replace(/\.service$/, '') || '?' };
}
