/**
 * Collects this machine's metrics from about a dozen small files, which the parsers in `proc/` decode.
 *
 * 1. A missing file, or a file system that fails or hangs (space/space-meter.ts), loses only its own metrics.
 *    Each failure is logged once, and {@link HostCollector.check} reports it until it clears.
 * 2. Counters are read first and synchronously. Only file system space is awaited.
 * 3. A report never exceeds the brokers' default limits. Per-core CPU time is dropped first.
 */
import { readdirSync } from 'node:fs';
import { type Clock, type Logger } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { DEFAULT_LIMITS } from '@ringwatch/metrics';
import type { Check } from '@ringwatch/service';
import { addDiskstats } from './proc/diskstats.ts';
import { addLoadavg, addUptime } from './proc/loadavg.ts';
import { addMeminfo } from './proc/meminfo.ts';
import { addSpace, parseMounts } from './proc/mounts.ts';
import { addNetDev } from './proc/net-dev.ts';
import { Samples } from './proc/samples.ts';
import { addStat } from './proc/stat.ts';
import { readText } from './read-text.ts';
import { queryInSubprocess, queryOnThread } from './space/query-space.ts';
import { SpaceMeter, type SpaceMeterOptions } from './space/space-meter.ts';
import { countedDevices } from './sys/block-devices.ts';
import { reportedInterfaces } from './sys/net-interfaces.ts';

export interface HostCollectorOptions extends Partial<Pick<SpaceMeterOptions, 'onThread' | 'inSubprocess'>> {
  readonly clock?: Clock;
  /** Additional interfaces to report, by name. `wg*` matches a prefix. */
  readonly interfaces?: readonly string[];
  /** Whether to measure network and FUSE file systems too. */
  readonly networkFilesystems?: boolean;
}

type Source = (samples: Samples) => void;

/** Maximum number of file systems measured. */
const MOUNTS_MAX = 64;

export class HostCollector {
  /** Ordered by decreasing importance. */
  readonly #sources: ReadonlyMap<string, Source>;
  readonly #mounts: string;
  readonly #served: boolean;
  readonly #space: SpaceMeter;
  readonly #logger: Logger;
  /** The sources whose last read failed, so that a failure is logged once rather than every second. */
  readonly #failing = new Set<string>();
  #leftOut = 0;
  /** The number of mounts that are skipped because they exceed {@link MOUNTS_MAX}. */
  #beyond = 0;

  /** @param root prefix of `/proc` and `/sys`: `/` on a host, another for tests or a mounted host. */
  constructor(logger: Logger, root = '/', options: HostCollectorOptions = {}) {
    const { clock = systemClock, onThread = queryOnThread, inSubprocess = queryInSubprocess } = options;
    const { interfaces = [], networkFilesystems = false } = options;
    const prefix = root.replace(/\/$/, '');
    const disks = countedDevices(`${prefix}/sys`);
    const reported = reportedInterfaces(`${prefix}/sys`, interfaces);
    const file =
      (name: string, add: (text: string, samples: Samples) => void): Source =>
      (samples) =>
        add(readText(`${prefix}/proc/${name}`), samples);
    this.#logger = logger;
    this.#mounts = `${prefix}/proc/mounts`;
    this.#served = networkFilesystems;
    this.#space = new SpaceMeter({ clock, logger, onThread, inSubprocess });
    this.#sources = new Map<string, Source>([
      ['meminfo', file('meminfo', addMeminfo)],
      ['loadavg', file('loadavg', addLoadavg)],
      ['uptime', file('uptime', addUptime)],
      ['agent', addOwnProcess],
      ['diskstats', file('diskstats', (text, samples) => addDiskstats(text, samples, disks))],
      ['network', file('net/dev', (text, samples) => addNetDev(text, samples, reported))],
      ['stat', file('stat', addStat)],
    ]);
  }

  /** Returns the values by series key. It never rejects, and waits only briefly. */
  async collect(): Promise<ReadonlyMap<string, number>> {
    const read = new Samples();
    for (const [name, source] of this.#sources) this.#run(name, () => source(read));
    const space = new Samples();
    const mounts = this.#run('filesystems', () => parseMounts(readText(this.#mounts), this.#served)) ?? [];
    this.#beyond = Math.max(0, mounts.length - MOUNTS_MAX);
    for (const [mount, each] of await this.#space.measure(mounts.slice(0, MOUNTS_MAX)))
      addSpace(mount, each, space);
    return this.#withinLimits(space, read);
  }

  /** The readiness check, which names each source that is not measured and the cause. */
  check(): Check {
    const problems = this.#space.problems();
    if (this.#failing.size > 0) problems.unshift(`cannot read ${[...this.#failing].join(', ')}`);
    if (this.#beyond > 0) problems.push(`${this.#beyond} file systems beyond ${MOUNTS_MAX} are not measured`);
    if (this.#leftOut > 0) problems.push(`${this.#leftOut} series exceed the count or key length limit`);
    return problems.length === 0 ? { state: 'ok' } : { state: 'degraded', detail: problems.join('; ') };
  }

  /** True while pool threads are blocked in the kernel, which prevents Node from exiting. */
  get stuck(): boolean {
    return this.#space.stuck;
  }

  close(): void {
    this.#space.close();
  }

  #run<T>(name: string, read: () => T): T | undefined {
    try {
      const value = read();
      this.#failing.delete(name);
      return value;
    } catch (error) {
      if (!this.#failing.has(name))
        this.#logger.warn({ error, source: name }, 'cannot read a source of metrics');
      this.#failing.add(name);
      return undefined;
    }
  }

  #withinLimits(...parts: readonly Samples[]): ReadonlyMap<string, number> {
    const { seriesKeyBytesMax, metricsPerReportMax } = DEFAULT_LIMITS;
    const values = new Map<string, number>();
    this.#leftOut = 0;
    for (const part of parts)
      for (const [key, value] of part.values) {
        const fits = Buffer.byteLength(key) <= seriesKeyBytesMax && values.size < metricsPerReportMax;
        if (fits) values.set(key, value);
        else this.#leftOut++;
      }
    return values;
  }
}

function addOwnProcess(samples: Samples): void {
  const { user, system } = process.cpuUsage();
  samples.add('agent_cpu_seconds_total', (user + system) / 1e6);
  samples.add('agent_resident_bytes', process.memoryUsage.rss());
  samples.add('agent_open_fds', readdirSync('/proc/self/fd').length);
}
