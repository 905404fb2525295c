/**
 * The disk I/O, user and container name of services and containers.
 *
 * 1. The notable cgroups have all these series. Another container has `cgroup_info` if it has a name and its
 *    CPU and memory are reported.
 * 2. `io.stat` exists only where the I/O controller is enabled. It lists a request for every layer that the
 *    request passes, so only the devices that the disk metrics count are summed.
 */
import { existsSync, readdirSync, readlinkSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import type { Labels } from '@ringwatch/metrics';
import type { ContainerNames } from '../containers/container-names.ts';
import { addIo, NO_IO, subtractIo, type DiskIo } from '../extra/disk-io.ts';
import type { Reading } from '../extra/extra-source.ts';
import { NotableGroups, type Load } from '../extra/notable.ts';
import { seriesKeyOf } from '../proc/series-keys.ts';
import type { UserNames } from '../proc/user-names.ts';
import { ifPresent, readOnThread, readText } from '../read-text.ts';
import { countedDevices, type CountedDevices } from './block-devices.ts';

/** The number of cgroups that have details on an idle machine. */
const LARGEST_CGROUPS = 3;
/** The longest time for which a user and a name are reused. */
export const DESCRIPTION_AGE_MAX_MS = 300_000;
/** Maximum cgroups whose user and name are looked up in one reading. */
const LOOKUPS_MAX = 256;
/** Maximum child cgroups that are searched for a process. */
const CHILDREN_MAX = 8;

/** A service or container in the current reading. The same service of several users has several paths. */
export interface CgroupUsage {
  readonly labels: Labels;
  readonly paths: string[];
  cpuSeconds: number;
  bytes: number;
  /** The I/O since the previous reading, or undefined if it is not accounted. */
  io: DiskIo | undefined;
}

interface Description {
  readonly title: string;
  readonly user: string;
  /** The time of the first lookup, and of the next. */
  readonly firstMs: number;
  readonly dueMs: number;
}

export class CgroupDetails {
  readonly #sys: string;
  readonly #users: UserNames;
  readonly #containerNames: ContainerNames;
  readonly #countedDevices: CountedDevices;
  readonly #notable = new NotableGroups(LARGEST_CGROUPS);
  readonly #descriptions = new Map<string, Description>();
  /** The I/O totals by path. */
  #previousIo: ReadonlyMap<string, DiskIo> = new Map();
  #currentIo = new Map<string, DiskIo>();
  /** Whether a device counts, by its number. It is valid for one reading. */
  readonly #isCounted = new Map<string, boolean>();
  #disks: ReadonlySet<string> | undefined;
  #previousMs = Number.NaN;

  constructor(sys: string, users: UserNames, containerNames: ContainerNames) {
    this.#sys = sys;
    this.#users = users;
    this.#containerNames = containerNames;
    this.#countedDevices = countedDevices(sys);
  }

  /** Returns the I/O of a cgroup since the previous reading, or undefined if it is not accounted. */
  readIo(path: string): DiskIo | undefined {
    const text = readIfAllowed(`${path}/io.stat`);
    if (text === undefined) return undefined;
    let total = NO_IO;
    for (const [, device = '', read, written] of text.matchAll(/(\d+:\d+) rbytes=(\d+) wbytes=(\d+)/g))
      if (this.#counts(device))
        total = addIo(total, { readBytes: Number(read), writtenBytes: Number(written) });
    this.#currentIo.set(path, total);
    return subtractIo(total, this.#previousIo.get(path) ?? total);
  }

  /**
   * Ends a reading.
   * @param isReported whether the CPU and memory of a cgroup are selected.
   */
  async read(
    groups: ReadonlyMap<string, CgroupUsage>,
    nowMs: number,
    isReported: (labels: Labels) => boolean,
  ): Promise<Reading> {
    const seconds = (nowMs - this.#previousMs) / 1_000 || Number.NaN;
    this.#previousMs = nowMs;
    this.#previousIo = this.#currentIo;
    this.#currentIo = new Map();
    this.#isCounted.clear();
    this.#disks = undefined;
    const loads = new Map<string, Load>();
    for (const [id, { cpuSeconds, bytes, io = NO_IO }] of groups) {
      const ioBytesPerSecond = (io.readBytes + io.writtenBytes) / seconds;
      loads.set(id, { cores: cpuSeconds / seconds, bytes, ioBytesPerSecond });
    }
    const { notable, leaders } = this.#notable.update(loads, nowMs);
    await this.#describe(groups, notable, nowMs);
    const values = new Map<string, number>();
    const selected: string[] = [];
    const leading: string[] = [];
    const titled = new Map<string, Labels>();
    for (const [id, { labels, io }] of groups) {
      const add = (key: string, value: number): void => {
        values.set(key, value);
        if (notable.has(id)) selected.push(key);
      };
      if (leaders.has(id))
        leading.push(seriesKeyOf('cgroup_cpu_ratio', labels), seriesKeyOf('cgroup_memory_bytes', labels));
      if (io !== undefined) {
        add(seriesKeyOf('cgroup_read_bytes_per_second', labels), Math.round(io.readBytes / seconds));
        add(seriesKeyOf('cgroup_written_bytes_per_second', labels), Math.round(io.writtenBytes / seconds));
      }
      const { title = '', user = '' } = this.#descriptions.get(id) ?? {};
      if (title === '' && user === '') continue;
      const key = seriesKeyOf('cgroup_info', { ...labels, title, user });
      add(key, 1);
      if (title !== '' && !notable.has(id)) titled.set(key, labels);
    }
    const listTitled = (): string[] =>
      [...titled].flatMap(([key, labels]) => (isReported(labels) ? key : []));
    return { values, leading, select: () => [...selected, ...listTitled()] };
  }

  #counts(device: string): boolean {
    const known = this.#isCounted.get(device);
    if (known !== undefined) return known;
    this.#disks ??= this.#countedDevices(ifPresent(() => readdirSync(`${this.#sys}/block`)) ?? []);
    const link = ifPresent(() => readlinkSync(`${this.#sys}/dev/block/${device}`)) ?? '';
    const isCounted = this.#disks.has(basename(link));
    this.#isCounted.set(device, isCounted);
    return isCounted;
  }

  /** Looks up the users and names that are due. A young cgroup is due sooner, because it may still change. */
  async #describe(
    groups: ReadonlyMap<string, CgroupUsage>,
    notable: ReadonlySet<string>,
    nowMs: number,
  ): Promise<void> {
    for (const id of this.#descriptions.keys()) if (!groups.has(id)) this.#descriptions.delete(id);
    const due = [...groups]
      .filter(([id, { labels }]) => notable.has(id) || labels['kind'] === 'container')
      .filter(([id]) => (this.#descriptions.get(id)?.dueMs ?? nowMs) <= nowMs)
      .slice(0, LOOKUPS_MAX)
      .map(([groupId, { paths }]) => {
        const [path = ''] = paths;
        return { groupId, path, id: /[0-9a-f]{64}/.exec(basename(path))?.[0] ?? '' };
      });
    const titles = await this.#containerNames.find(due.filter(({ id }) => id !== ''));
    for (const { groupId, path, id } of due) {
      const known = this.#descriptions.get(groupId);
      const firstMs = known?.firstMs ?? nowMs;
      this.#descriptions.set(groupId, {
        title: titles.get(id) ?? known?.title ?? '',
        user: (await this.#findUser(path)) ?? known?.user ?? '',
        firstMs,
        dueMs: nowMs + Math.min(nowMs - firstMs, DESCRIPTION_AGE_MAX_MS),
      });
    }
  }

  /** Returns the user of the first process. The kernel lists a process of another PID namespace as 0. */
  async #findUser(path: string): Promise<string | undefined> {
    for (const folder of ['.', ...listChildren(path).slice(0, CHILDREN_MAX)]) {
      const [pid] = /^[1-9]\d*$/m.exec((await readOnThread(`${path}/${folder}/cgroup.procs`)) ?? '') ?? [];
      if (pid !== undefined) return this.#users.findOwner(pid);
    }
    return undefined;
  }
}

/** A cgroup that was removed, or that its owner made private, has no children. */
export function listChildren(path: string): string[] {
  try {
    // A folder without subfolders has two links. The check costs less than listing a cgroup's many files.
    if (statSync(path).nlink === 2) return [];
    const entries = readdirSync(path, { withFileTypes: true });
    return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
  } catch {
    return [];
  }
}

function readIfAllowed(path: string): string | undefined {
  try {
    // The error of a failed read costs more than the check.
    return existsSync(path) ? readText(path) : undefined;
  } catch {
    return undefined;
  }
}
