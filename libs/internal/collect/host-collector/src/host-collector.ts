/**
 * Collects this machine's metrics from `/proc`, `/sys` and text files.
 *
 * 1. A missing file, or a file system that fails or hangs (space/space-meter.ts), loses only its own metrics.
 *    Each failure is logged once, and {@link HostCollector.check} reports it until it clears.
 * 2. Counters are read first and synchronously. File system space is awaited, and expensive sources are
 *    read in the background (extra/source-poller.ts).
 * 3. A report never exceeds the brokers' default limits. Extra series are dropped first
 *    (extra/series-gate.ts), and then per-core CPU time.
 */
import { readdirSync } from 'node:fs';
import type { Check, Clock, Logger } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { DEFAULT_LIMITS } from '@ringwatch/metrics';
import { isBaseSeries } from './extra/base-metrics.ts';
import { cheapSources, type Source } from './extra/cheap-sources.ts';
import { SeriesGate } from './extra/series-gate.ts';
import { slowSources, type SlowSourceOptions } from './extra/slow-sources.ts';
import { SourceCompleteness } from './extra/source-completeness.ts';
import { SourcePoller } from './extra/source-poller.ts';
import { hostPaths, type HostPaths } from './host-paths.ts';
import { addDiskstats } from './proc/diskstats.ts';
import { addLoadavg, addUptime } from './proc/loadavg.ts';
import { addMeminfo } from './proc/meminfo.ts';
import {
  addInodes,
  addMount,
  addSpace,
  describeOmittedMounts,
  limitMounts,
  parseMounts,
  withoutSandbox,
  type Mount,
  type Space,
} from './proc/mounts.ts';
import { addNetDev } from './proc/net-dev.ts';
import { Samples } from './proc/samples.ts';
import { addStat } from './proc/stat.ts';
import { readText } from './read-text.ts';
import { queryInSubprocess, queryOnThread } from './space/query-space.ts';
import { SpaceMeter, type SpaceMeterOptions } from './space/space-meter.ts';
import { countedDevices } from './sys/block-devices.ts';
import { reportedInterfaces } from './sys/net-interfaces.ts';

export interface HostCollectorOptions
  extends SlowSourceOptions, Partial<Pick<SpaceMeterOptions, 'onThread' | 'inSubprocess'>> {
  readonly clock?: Clock;

  /** Whether to measure network and FUSE file systems too. */
  readonly networkFilesystems?: boolean;
}

/** Maximum number of file systems measured. */
const MOUNTS_MAX = 64;
/** After such a pause, a report waits for new readings instead of repeating those of the previous report. */
const STALE_MS = 4_000;

export class HostCollector {
  /** Ordered by decreasing importance. */
  readonly #sources: ReadonlyMap<string, Source>;
  /** Cheap sources of extra series, which are read for every report. */
  readonly #extraSources: ReadonlyMap<string, Source>;
  readonly #poller: SourcePoller;
  readonly #gate = new SeriesGate();
  readonly #completeness = new SourceCompleteness();
  readonly #paths: HostPaths;
  readonly #clock: Clock;
  readonly #served: boolean;
  readonly #space: SpaceMeter;
  readonly #logger: Logger;
  /** The sources whose last read failed, so that a failure is logged once rather than every second. */
  readonly #failing = new Set<string>();
  #collectedMs = Number.POSITIVE_INFINITY;
  #leftOut = 0;
  /** Whether the latest report had no capacity left, so that no source was complete. */
  #isFull = false;
  /** The mounts that are skipped because they exceed {@link MOUNTS_MAX}. */
  #beyond: readonly Mount[] = [];

  /** @param root where the machine's root file system is mounted. */
  constructor(logger: Logger, root = '/', options: HostCollectorOptions = {}) {
    const { clock = systemClock, onThread = queryOnThread, inSubprocess = queryInSubprocess } = options;
    const { interfaces = [], networkFilesystems = false } = options;
    const paths = hostPaths(root);
    const disks = countedDevices(paths.sys);
    const reported = reportedInterfaces(paths.sys, interfaces);
    const file =
      (path: string, add: (text: string, samples: Samples) => void): Source =>
      (samples) =>
        add(readText(path), samples);
    this.#logger = logger;
    this.#paths = paths;
    this.#clock = clock;
    this.#served = networkFilesystems;
    this.#space = new SpaceMeter({ clock, logger, onThread, inSubprocess });
    this.#sources = new Map<string, Source>([
      ['meminfo', file(`${paths.proc}/meminfo`, addMeminfo)],
      ['loadavg', file(`${paths.proc}/loadavg`, addLoadavg)],
      ['uptime', file(`${paths.proc}/uptime`, addUptime)],
      ['agent', addOwnProcess],
      ['diskstats', file(`${paths.proc}/diskstats`, (text, samples) => addDiskstats(text, samples, disks))],
      ['network', file(`${paths.net}/dev`, (text, samples) => addNetDev(text, samples, reported))],
      ['stat', file(`${paths.proc}/stat`, addStat)],
    ]);
    this.#extraSources = cheapSources(paths, options);
    this.#poller = new SourcePoller(slowSources(paths, options, clock, logger), clock, logger);
  }

  /**
   * Returns the values by series key, NaN if absent. It never rejects, and waits only briefly.
   * @param own base series of the caller, which count against the limits of a report.
   */
  async collect(own: ReadonlyMap<string, number> = new Map()): Promise<ReadonlyMap<string, number>> {
    const read = new Samples();
    for (const [key, value] of own) read.values.set(key, value);
    for (const [name, source] of this.#sources) this.#run(name, () => source(read));
    const extra = new Samples();
    for (const [name, source] of this.#extraSources) this.#run(name, () => source(extra));
    const space = new Samples();
    const mounts = await this.#measureMounts();
    for (const [mount, each] of mounts) {
      addMount(mount, this.#space.isFailing(this.#paths.prefix + mount.mountpoint), space);
      if (each === undefined) continue;
      addSpace(mount, each, space);
      addInodes(mount, each, extra);
    }
    moveExtraSeries(read, extra);
    const values = this.#withinLimits(space, read);
    const unmeasured = mounts.flatMap(([{ mountpoint }, each]) => (each === undefined ? [mountpoint] : []));
    const isStale = this.#clock.monotonicMs() - this.#collectedMs >= STALE_MS;
    this.#collectedMs = this.#clock.monotonicMs();
    if (isStale) await this.#poller.refresh(this.#space.busyThreads);
    this.#addExtraSeries(values, extra, unmeasured);
    return values;
  }

  #addExtraSeries(report: Map<string, number>, extra: Samples, unmeasuredMounts: readonly string[]): void {
    const readings = this.#poller.poll(this.#space.busyThreads);
    if (readings === undefined) return;
    const completeness = this.#completeness;
    const nowMs = this.#clock.monotonicMs();
    const direct = [...this.#sources.keys(), 'filesystems'].filter((name) => !this.#failing.has(name));
    const own = completeness.listSeries([...direct, ...this.#poller.listRead()]);
    const whole = new Set([...direct, ...this.#poller.listWhole()]);
    if (completeness.recordUnmeasured(unmeasuredMounts, nowMs)) whole.delete('filesystems');
    const isUrgent = !this.#isFull && completeness.awaitsChoice(whole);
    const hasChosen = this.#gate.addTo(report, [extra, ...readings, own], nowMs, isUrgent);
    this.#isFull = report.size >= DEFAULT_LIMITS.metricsPerReportMax;
    if (this.#isFull) whole.clear();
    if (hasChosen) completeness.recordChoice(whole);
    completeness.recordTextFiles(this.#poller.readingOf('textfile'));
    completeness.markComplete(report, whole);
  }

  /** Stops returning the series that have disappeared, within a minute. This costs a new schema. */
  dropVanished(): void {
    this.#gate.dropVanished();
  }

  /** The readiness check, which names each source that is not measured and the cause. */
  check(): Check {
    const problems = [...this.#space.problems(), ...this.#poller.problems()];
    if (this.#failing.size > 0) problems.unshift(`cannot read ${[...this.#failing].join(', ')}`);
    if (this.#beyond.length > 0) problems.push(describeOmittedMounts(this.#beyond, MOUNTS_MAX));
    const omitted = this.#leftOut + this.#gate.omitted;
    if (omitted > 0) problems.push(`${omitted} series exceed the count or key length limit`);
    return problems.length === 0 ? { state: 'ok' } : { state: 'degraded', detail: problems.join('; ') };
  }

  /** Whether a source cannot be read. Some container runtimes have no disk statistics. */
  get isFailing(): boolean {
    const isUnreadable = [...this.#failing].some((name) => name !== 'diskstats');
    return isUnreadable || this.#space.hasFault || this.#poller.problems().length > 0;
  }

  /** Whether series or file systems exceed a limit of the agent. */
  get omitsSeries(): boolean {
    return this.#beyond.length + this.#leftOut + this.#gate.omitted > 0;
  }

  /** True while pool threads are blocked in the kernel, which prevents Node from exiting. */
  get stuck(): boolean {
    return this.#space.stuck || this.#poller.inFlight > 0;
  }

  /** Stops the background reads. It never resolves if one of them hangs. */
  drain(): Promise<void> {
    return this.#poller.stop();
  }

  close(): void {
    this.#space.close();
  }

  /** Queries each mount below the host root, and returns it with the mount point that the machine uses. */
  async #measureMounts(): Promise<readonly (readonly [Mount, Space | undefined])[]> {
    const { prefix, proc, mounts: path } = this.#paths;
    const own = this.#run('filesystems', () => parseMounts(readText(path), this.#served)) ?? [];
    const mounts = withoutSandbox(own, () => readText(`${proc}/1/mounts`));
    const { kept, omitted } = limitMounts(mounts, MOUNTS_MAX);
    this.#beyond = omitted;
    const measured = await this.#space.measure(
      kept.map((mount) => ({ ...mount, mountpoint: prefix + mount.mountpoint })),
    );
    const byPath = new Map(measured.map(([{ mountpoint }, space]) => [mountpoint, space]));
    return kept.map((mount) => [mount, byPath.get(prefix + mount.mountpoint)]);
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

  #withinLimits(...parts: readonly Samples[]): Map<string, number> {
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

/** The files of the base metrics also yield extra series, which must not displace base metrics. */
function moveExtraSeries(from: Samples, to: Samples): void {
  for (const [key, value] of from.values) {
    if (isBaseSeries(key)) continue;
    from.values.delete(key);
    to.values.set(key, value);
  }
}

function addOwnProcess(samples: Samples): void {
  const { user, system } = process.cpuUsage();
  samples.add('agent_cpu_seconds_total', (user + system) / 1e6);
  samples.add('agent_resident_bytes', process.memoryUsage.rss());
  samples.add('agent_open_fds', readdirSync('/proc/self/fd').length);
}
