/**
 * CPU and memory of the busiest systemd services and containers, from the cgroup v2 hierarchy.
 *
 * 1. A service or container includes its child cgroups, so the walk does not descend into it.
 * 2. A container is named by the first 12 digits of its id, because only its engine knows its name.
 * 3. cgroupfs is in memory and is read on the main thread, in slices that keep the event loop responsive.
 */
import { existsSync, readdirSync } from 'node:fs';
import { setImmediate as nextTick } from 'node:timers/promises';
import type { Clock } from '@ringwatch/kernel';
import { Busiest, type GroupUsage } from '../extra/busiest.ts';
import { NO_READING, type SlowSource } from '../extra/extra-source.ts';
import { ifPresent, readText } from '../read-text.ts';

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
export function cgroupSource(sys: string, clock: Clock): SlowSource {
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
    async read() {
      // A machine in hybrid mode mounts version 2 at `unified`.
      const roots = [`${sys}/fs/cgroup`, `${sys}/fs/cgroup/unified`];
      const root = roots.find((path) => existsSync(`${path}/cgroup.controllers`));
      if (root === undefined) return NO_READING;
      const startMs = clock.monotonicMs();
      const current = new Map<string, number>();
      const groups = new Map<string, GroupUsage>();
      const isComplete = await walk(root, (path, labels) => {
        const stat = ifPresent(() => readText(`${path}/cpu.stat`)) ?? '';
        const seconds = Number(/^usage_usec (\d+)$/m.exec(stat)?.[1]) / 1e6;
        if (Number.isNaN(seconds)) return;
        current.set(path, seconds);
        const before = previous === undefined ? 0 : (previous.get(path) ?? seconds);
        const id = `${labels.kind}/${labels.name}`;
        const group = groups.get(id) ?? { labels, cpuSeconds: 0, bytes: 0 };
        // A restarted service has a new cgroup at the same path, whose counter starts at zero.
        group.cpuSeconds += seconds >= before ? seconds - before : seconds;
        group.bytes += Number.parseInt(ifPresent(() => readText(`${path}/memory.current`)) ?? '', 10);
        groups.set(id, group);
      });
      previous = current;
      const problems = isComplete ? [] : [`cgroups beyond ${CGROUPS_MAX} are skipped`];
      return { ...busiest.readingOf(groups, startMs), problems };
    },
  };
}

/** Visits the services and containers breadth first. Returns false if it stopped at the limit. */
async function walk(root: string, visit: (path: string, labels: UnitLabels) => void): Promise<boolean> {
  const queue = [{ path: root, depth: 0 }];
  let visited = 0;
  for (const { path, depth } of queue)
    for (const name of childrenOf(path)) {
      if (++visited > CGROUPS_MAX) return false;
      if (visited % SLICE_CGROUPS === 0) await nextTick();
      const labels = labelsOf(name);
      if (labels !== undefined) visit(`${path}/${name}`, labels);
      else if (depth + 1 < DEPTH_MAX) queue.push({ path: `${path}/${name}`, depth: depth + 1 });
    }
  return true;
}

/** A cgroup that was removed, or that its owner made private, has no children. */
function childrenOf(path: string): string[] {
  try {
    const entries = readdirSync(path, { withFileTypes: true });
    return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
  } catch {
    return [];
  }
}

function labelsOf(folder: string): UnitLabels | undefined {
  if (folder.endsWith('.service')) return { kind: 'service', name: folder.replace(/\.service$/, '') || '?' };
  const match = CONTAINER_ID.exec(folder) ?? CONTAINER_NAME.exec(folder);
  const name = match?.[1] ?? match?.[2];
  return name === undefined ? undefined : { kind: 'container', name: name.replaceAll('\\x2d', '-') };
}
