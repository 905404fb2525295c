/**
 * CPU and memory of the busiest systemd services and containers, from the cgroup v2 hierarchy.
 *
 * 1. A service or container includes its child cgroups, so the walk does not descend into it.
 * 2. A container is named by the first 12 digits of its id, and cgroup-details.ts adds its name.
 * 3. cgroupfs is in memory and is read on the main thread, in slices that keep the event loop responsive.
 */
import { existsSync } from 'node:fs';
import { setImmediate as nextTick } from 'node:timers/promises';
import type { Clock } from '@ringwatch/kernel';
import type { Labels } from '@ringwatch/metrics';
import { Busiest, joinReadings } from '../extra/busiest.ts';
import { addIo, NO_IO } from '../extra/disk-io.ts';
import { NO_READING, type SlowSource } from '../extra/extra-source.ts';
import { seriesKeyOf } from '../proc/series-keys.ts';
import { ifPresent, readText } from '../read-text.ts';
import { listChildren, type CgroupDetails, type CgroupUsage } from './cgroup-details.ts';

/** Maximum cgroups visited in one reading. */
const CGROUPS_MAX = 4_096;
const DEPTH_MAX = 8;
const SLICE_CGROUPS = 32;
/** Docker, containerd, CRI-O and Podman, with the systemd or the cgroupfs driver. */
const CONTAINER_ID =
  /^(?:(?:docker|cri-containerd|crio|libpod|nerdctl)-)?([0-9a-f]{12})[0-9a-f]{52}(?:\.scope)?$/;
/** LXC, and the machines of systemd-machined. */
const CONTAINER_NAME = /^(?:lxc\.payload\.(.+)|machine-(.+)\.scope)$/;

type UnitLabels = Readonly<Record<'kind' | 'name', string>>;

/** @param sys where sysfs is mounted. */
export function cgroupSource(sys: string, clock: Clock, details?: CgroupDetails): SlowSource {
  const busiest = new Busiest({
    cpuMetric: 'cgroup_cpu_ratio',
    memoryMetric: 'cgroup_memory_bytes',
    byCpu: 16,
    byMemory: 16,
  });
  /** The CPU time of each cgroup in the previous reading, by path. */
  let previous: ReadonlyMap<string, number> | undefined;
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
      const groups = new Map<string, CgroupUsage>();
      const isComplete = await walk(root, (path, labels) => {
        const stat = ifPresent(() => readText(`${path}/cpu.stat`)) ?? '';
        const seconds = Number(/^usage_usec (\d+)$/m.exec(stat)?.[1]) / 1e6;
        if (Number.isNaN(seconds)) return;
        current.set(path, seconds);
        const before = previous === undefined ? 0 : (previous.get(path) ?? seconds);
        const id = `${labels.kind}/${labels.name}`;
        const group: CgroupUsage = groups.get(id) ?? {
          labels,
          paths: [],
          cpuSeconds: 0,
          bytes: 0,
          io: undefined,
        };
        group.paths.push(path);
        // A restarted service has a new cgroup at the same path, whose counter starts at zero.
        group.cpuSeconds += seconds >= before ? seconds - before : seconds;
        group.bytes += Number.parseInt(ifPresent(() => readText(`${path}/memory.current`)) ?? '', 10);
        const io = details?.readIo(path);
        if (io !== undefined) group.io = addIo(group.io ?? NO_IO, io);
        groups.set(id, group);
      });
      previous = current;
      const problems = isComplete ? [] : [`cgroups beyond ${CGROUPS_MAX} are skipped`];
      const usage = busiest.readingOf(groups, startMs);
      if (details === undefined) return { ...usage, problems };
      const isReported = (labels: Labels): boolean =>
        usage.select?.().includes(seriesKeyOf('cgroup_cpu_ratio', labels)) ?? true;
      return { ...joinReadings([usage, await details.read(groups, startMs, isReported)]), problems };
    },
  };
}

/** Visits the services and containers breadth first. Returns false if it stopped at the limit. */
async function walk(root: string, visit: (path: string, labels: UnitLabels) => void): Promise<boolean> {
  const queue = [{ path: root, depth: 0 }];
  let visited = 0;
  for (const { path, depth } of queue)
    for (const name of listChildren(path)) {
      if (++visited > CGROUPS_MAX) return false;
      if (visited % SLICE_CGROUPS === 0) await nextTick();
      const labels = labelsOf(name);
      if (labels !== undefined) visit(`${path}/${name}`, labels);
      else if (depth + 1 < DEPTH_MAX) queue.push({ path: `${path}/${name}`, depth: depth + 1 });
    }
  return true;
}

function labelsOf(folder: string): UnitLabels | undefined {
  if (folder.endsWith('.service')) return { kind: 'service', name: folder.replace(/\.service$/, '') || '?' };
  const match = CONTAINER_ID.exec(folder) ?? CONTAINER_NAME.exec(folder);
  const name = match?.[1] ?? match?.[2];
  return name === undefined ? undefined : { kind: 'container', name: name.replaceAll('\\x2d', '-') };
}
