/** Turns the discovered labels of one job into targets, as Prometheus 3 does. */
import { hash } from 'node:crypto';
import { Fault } from '@ringwatch/kernel';
import type { Labels } from '@ringwatch/metrics';
import { formatDuration } from '@ringwatch/promql/internal';
import { withoutSecrets } from '../listing/target-report.ts';
import {
  identifyTarget,
  PARAM_PREFIX,
  parseDurationMs,
  storedLabelsOf,
  urlOf,
  DROPPED_LISTED_MAX,
} from '../target.ts';
import type { Discovery, Relabel, ScrapePolicy, Target } from '../target.ts';
import type { ScrapeJob } from './read-job.ts';
import { compileRelabel } from './relabel.ts';

type Outcome =
  | { readonly kind: 'active'; readonly target: Target; readonly key: string }
  | { readonly kind: 'invalid'; readonly problem: string }
  /** `shown` is set when the target is first listed. */
  | { readonly kind: 'dropped'; shown?: Labels };

/** A discovery passes the same object while a target is unchanged, and to all jobs that share it. */
const HASHES = new WeakMap<Labels, string>();

function hashLabels(labels: Labels): string {
  const digest = HASHES.getOrInsertComputed(labels, () => hash('sha256', JSON.stringify(labels), 'base64'));
  return digest;
}

export class JobTargets {
  readonly #relabel: Relabel;
  readonly #policy: ScrapePolicy;
  readonly #defaults: Labels;
  /** By the hash of the discovered labels, so that an update relabels only the changed targets. */
  #outcomes = new Map<string, Outcome>();

  constructor(readonly job: ScrapeJob) {
    const params = Object.entries(job.params).map(
      ([name, [first = '']]) => [PARAM_PREFIX + name, first] as const,
    );
    this.#relabel = compileRelabel(job.targetRules);
    this.#policy = {
      ...job,
      relabel: job.metricRules.length === 0 ? undefined : compileRelabel(job.metricRules),
    };
    this.#defaults = {
      job: job.name,
      __metrics_path__: job.path,
      __scheme__: job.scheme,
      __scrape_interval__: formatDuration(job.intervalMs),
      __scrape_timeout__: formatDuration(job.timeoutMs),
      ...Object.fromEntries(params),
    };
  }

  update(discovered: readonly Labels[]): Discovery {
    const previous = this.#outcomes;
    const targets = new Map<string, Target>();
    const problems: string[] = [];
    const dropped = { scrapePool: this.job.name, count: 0, listed: [] as Labels[] };
    this.#outcomes = new Map();
    for (const labels of discovered) {
      const digest = hashLabels(labels);
      const outcome = previous.get(digest) ?? this.#outcomeOf(labels);
      this.#outcomes.set(digest, outcome);
      if (outcome.kind === 'invalid') problems.push(outcome.problem);
      else if (outcome.kind === 'active') targets.set(outcome.key, outcome.target);
      else {
        dropped.count++;
        if (dropped.count > DROPPED_LISTED_MAX) continue;
        outcome.shown ??= withoutSecrets(this.#withDefaults(labels));
        dropped.listed.push(outcome.shown);
      }
    }
    const limit = this.job.limits.target_limit;
    if (targets.size <= limit) return { targets: [...targets.values()], problems, dropped };
    const failure = `the job has ${targets.size} targets (limit ${limit}); drop some or raise target_limit`;
    return { targets: Array.from(targets.values(), (target) => ({ ...target, failure })), problems, dropped };
  }

  #withDefaults(discovered: Labels): Labels {
    const present = Object.entries(discovered).filter(([, value]) => value !== '');
    return { ...this.#defaults, ...Object.fromEntries(present) };
  }

  #outcomeOf(discovered: Labels): Outcome {
    const before = this.#withDefaults(discovered);
    try {
      const labels = this.#relabel(before);
      if (labels === undefined) return { kind: 'dropped' };
      const origin = { job: this.job.name, labels: withoutSecrets(before) };
      const target = { ...this.#targetOf(labels), origin };
      return { kind: 'active', target, key: target.id + target.url };
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      return { kind: 'invalid', problem: `job ${JSON.stringify(this.job.name)}: ${error.detail}` };
    }
  }

  /** A loopback address stays in `instance`, so that the series equal those of Prometheus. */
  #targetOf(labels: Labels): Target {
    const address = labels['__address__'] ?? '';
    const url = urlOf(address, { __metrics_path__: '/', ...labels });
    // A label replaces only the first value of its parameter.
    for (const [name, values] of Object.entries(this.job.params))
      for (const value of url.searchParams.has(name) ? values.slice(1) : values)
        url.searchParams.append(name, value);
    url.searchParams.sort();
    const durationMs = (name: string): number => parseDurationMs(address, name, labels[name] ?? '');
    const timing = {
      intervalMs: durationMs('__scrape_interval__'),
      timeoutMs: durationMs('__scrape_timeout__'),
    };
    return {
      ...identifyTarget(url, { instance: address, ...storedLabelsOf(labels) }, timing),
      policy: this.#policy,
    };
  }
}
