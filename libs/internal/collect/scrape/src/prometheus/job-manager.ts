/**
 * Runs the discovery of a configuration's jobs, and publishes the targets of each job.
 *
 * 1. Jobs with equal sources share one discovery. A reload keeps the unchanged jobs and discoveries.
 * 2. No source waits for another, and a replaced source passes its targets on (inherited-targets.ts).
 */
import { isDeepStrictEqual } from 'node:util';
import { toFault, type Clock } from '@ringwatch/kernel';
import type { Labels } from '@ringwatch/metrics';
import { discoverCatalog } from '../discovery/consul-catalog.ts';
import { discoverDns } from '../discovery/dns-discovery.ts';
import { discoverFiles } from '../discovery/file-discovery.ts';
import { discoverHttp } from '../discovery/http-discovery.ts';
import { WHOLE_SOURCE, type DiscoveryContext, type SourceState } from '../discovery/polling.ts';
import { discoverKubernetes } from '../kubernetes/kubernetes-discovery.ts';
import type { Discovery } from '../target.ts';
import {
  filterAwaited,
  inheritTargets,
  type InheritedTarget,
  type SourceResult,
} from './inherited-targets.ts';
import { JobTargets } from './job-targets.ts';
import type { ScrapeJob } from './read-job.ts';
import type { TargetSource } from './read-sources.ts';

interface RunningSource extends SourceResult {
  readonly stop: AbortController;
}

interface RunningJob {
  readonly targets: JobTargets;
  readonly sources: readonly RunningSource[];
  inherited: readonly InheritedTarget[];
}

export class JobManager {
  #jobs = new Map<string, RunningJob>();
  /** By the JSON of the source. */
  readonly #sources = new Map<string, RunningSource>();

  constructor(
    private readonly clock: Clock,
    private readonly env: NodeJS.ProcessEnv,
    /** `discovery` is undefined for a removed job. */
    private readonly onTargets: (job: string, discovery: Discovery | undefined) => void,
  ) {}

  apply(jobs: readonly ScrapeJob[]): void {
    const previous = this.#jobs;
    this.#jobs = new Map();
    for (const job of jobs) {
      const known = previous.get(job.name);
      const targets =
        known && isDeepStrictEqual(known.targets.job, job) ? known.targets : new JobTargets(job);
      const sources = job.sources.map((source) => this.#run(source));
      const replaced = known?.sources.filter((source) => !sources.includes(source)) ?? [];
      const inherited = [...(known?.inherited ?? []), ...replaced.flatMap(inheritTargets)];
      this.#jobs.set(job.name, { targets, sources, inherited });
    }
    const used = new Set([...this.#jobs.values()].flatMap(({ sources }) => sources));
    for (const [key, source] of this.#sources) {
      if (used.has(source)) continue;
      source.stop.abort();
      this.#sources.delete(key);
    }
    for (const job of this.#jobs.values()) this.#publish(job);
    for (const name of previous.keys()) if (!this.#jobs.has(name)) this.onTargets(name, undefined);
  }

  close(): void {
    for (const { stop } of this.#sources.values()) stop.abort();
  }

  #run(source: TargetSource): RunningSource {
    const key = JSON.stringify(source);
    const known = this.#sources.get(key);
    if (known !== undefined) return known;
    const running: RunningSource = { config: source, stop: new AbortController() };
    const { signal } = running.stop;
    this.#sources.set(key, running);
    const onChange = (found: SourceState): void => {
      if (signal.aborted || isDeepStrictEqual(found, running.found)) return;
      running.found = found;
      for (const job of this.#jobs.values()) if (job.sources.includes(running)) this.#publish(job);
    };
    runDiscovery(source, { clock: this.clock, signal, onChange }, this.env);
    return running;
  }

  #publish(running: RunningJob): void {
    const { targets, sources } = running;
    running.inherited = filterAwaited(running.inherited, sources);
    const found = sources.flatMap((source) => source.found ?? []);
    const discovered = [
      ...running.inherited.map(({ labels }) => labels),
      ...found.flatMap((one) => one.targets),
    ];
    const { problems, ...updated } = targets.update(discovered);
    this.onTargets(targets.job.name, {
      ...updated,
      problems: [...found.flatMap((one) => one.problems), ...problems],
      mayBeEmpty: found.length < sources.length || mayMatchNothing(targets.job, discovered.length),
    });
  }
}

/**
 * Kubernetes jobs commonly wait for objects that opt in by an annotation or a label, and a shard may get no
 * target. A named namespace without any object of the role is more likely to be misspelt.
 */
function mayMatchNothing({ sources, targetRules }: ScrapeJob, discovered: number): boolean {
  const clusters = sources.filter((source) => source.kind === 'kubernetes');
  if (discovered > 0) return clusters.length > 0 || targetRules.some(({ action }) => action === 'hashmod');
  return clusters.some(({ namespace, selectors }) => namespace === '' || selectors.length > 0);
}

/** A discovery that cannot start reports that as its problem. */
export function runDiscovery(source: TargetSource, context: DiscoveryContext, env: NodeJS.ProcessEnv): void {
  discover(source, context, env).catch((error: unknown) =>
    context.onChange({
      targets: [],
      unanswered: [WHOLE_SOURCE],
      problems: [`cannot start ${source.kind}_sd_configs: ${toFault(error).detail}`],
    }),
  );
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
      return discoverFiles(
        { ...context, pattern: source.pattern, matchesHidden: true, targetOf: fileLabelsOf },
        context.signal,
      );
    case 'http':
      return discoverHttp(source, context);
    case 'dns':
      return discoverDns(source, context);
    case 'consul':
      return discoverCatalog(source, context, env);
    case 'kubernetes':
      return discoverKubernetes(source, context, env);
  }
}

function fileLabelsOf(address: string, labels: Labels, path: string): Labels {
  return { ...labels, __address__: address, __meta_filepath: path };
}
