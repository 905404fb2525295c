/**
 * Runs the discovery of a configuration's jobs, and publishes the targets of each job.
 *
 * 1. Jobs with equal sources share one discovery. A reload keeps the unchanged jobs and discoveries.
 * 2. A job keeps its targets until each of its new sources has responded or failed.
 */
import { setMaxListeners } from 'node:events';
import { isDeepStrictEqual } from 'node:util';
import { toFault, type Clock } from '@ringwatch/kernel';
import type { Labels } from '@ringwatch/metrics';
import { discoverCatalog } from '../discovery/consul-catalog.ts';
import { discoverDns } from '../discovery/dns-discovery.ts';
import { discoverFiles } from '../discovery/file-discovery.ts';
import { discoverHttp } from '../discovery/http-discovery.ts';
import type { DiscoveryContext } from '../discovery/polling.ts';
import { discoverKubernetes } from '../kubernetes/kubernetes-discovery.ts';
import type { Discovery } from '../target.ts';
import { JobTargets } from './job-targets.ts';
import type { ScrapeJob } from './read-job.ts';
import type { TargetSource } from './read-sources.ts';

interface RunningSource {
  readonly stop: AbortController;
  found?: Discovery<Labels>;
}

interface RunningJob {
  readonly targets: JobTargets;
  readonly sources: readonly RunningSource[];
  /** Whether the job ran before the last reload. */
  readonly isReloaded: boolean;
}

export class JobManager {
  #jobs = new Map<string, RunningJob>();
  /** By the JSON of the source. */
  readonly #sources = new Map<string, RunningSource>();

  constructor(
    private readonly clock: Clock,
    private readonly env: NodeJS.ProcessEnv,
    private readonly onTargets: (job: string, discovery: Discovery) => void,
  ) {}

  apply(jobs: readonly ScrapeJob[]): void {
    const previous = this.#jobs;
    this.#jobs = new Map();
    for (const job of jobs) {
      const known = previous.get(job.name)?.targets;
      const targets = known && isDeepStrictEqual(known.job, job) ? known : new JobTargets(job);
      const sources = job.sources.map((source) => this.#run(source));
      this.#jobs.set(job.name, { targets, sources, isReloaded: known !== undefined });
    }
    const used = new Set([...this.#jobs.values()].flatMap(({ sources }) => sources));
    for (const [key, source] of this.#sources) {
      if (used.has(source)) continue;
      source.stop.abort();
      this.#sources.delete(key);
    }
    for (const job of this.#jobs.values()) this.#publish(job);
    for (const name of previous.keys())
      if (!this.#jobs.has(name)) this.onTargets(name, { targets: [], problems: [] });
  }

  close(): void {
    for (const { stop } of this.#sources.values()) stop.abort();
  }

  #run(source: TargetSource): RunningSource {
    const key = JSON.stringify(source);
    const known = this.#sources.get(key);
    if (known !== undefined) return known;
    const running: RunningSource = { stop: new AbortController() };
    const { signal } = running.stop;
    setMaxListeners(0, signal);
    this.#sources.set(key, running);
    const onChange = (found: Discovery<Labels>): void => {
      if (signal.aborted || isDeepStrictEqual(found, running.found)) return;
      running.found = found;
      for (const job of this.#jobs.values()) if (job.sources.includes(running)) this.#publish(job);
    };
    discover(source, { clock: this.clock, signal, onChange }, this.env).catch((error: unknown) =>
      onChange({
        targets: [],
        problems: [`cannot start ${source.kind}_sd_configs: ${toFault(error).detail}`],
      }),
    );
    return running;
  }

  #publish({ targets: job, sources, isReloaded }: RunningJob): void {
    const found = sources.flatMap((source) => source.found ?? []);
    if (isReloaded && found.length < sources.length) return;
    const { problems, ...updated } = job.update(found.flatMap((one) => one.targets));
    this.onTargets(job.job.name, {
      ...updated,
      problems: [...found.flatMap((one) => one.problems), ...problems],
    });
  }
}

async function discover(
  source: TargetSource,
  context: DiscoveryContext,
  env: NodeJS.ProcessEnv,
): Promise<void> {
  switch (source.kind) {
    case 'static':
      return context.onChange({ targets: source.targets, problems: [] });
    case 'file':
      return discoverFiles({ ...context, pattern: source.pattern, targetOf: fileLabelsOf }, context.signal);
    case 'http':
      return discoverHttp(source, context);
    case 'dns':
      return discoverDns(source, context);
    case 'consul':
      return discoverCatalog(source, context);
    case 'kubernetes':
      return discoverKubernetes(source, context, env);
  }
}

function fileLabelsOf(address: string, labels: Labels, path: string): Labels {
  return { ...labels, __address__: address, __meta_filepath: path };
}
