/** Generates data for every selector of the built-in rules: a troubled cluster, and a disruptive sender. */
import { BUILT_IN_RULES, type Rule } from '@ringwatch/alerting';
import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { formatSeriesKey } from '@ringwatch/metrics';
import { acceptedValues, parse, selectorsOf, type Labels } from '@ringwatch/promql';
import { QueryBench, reportOf } from '../../query-bench.suite.ts';
import { submitSamples, type Sample } from '../../sample-bench.suite.ts';

/** The hosts of the sender start with it, and sort before all others. */
export const SENDER = 'a-sender';
/** Seconds before the evaluation. They serve the offsets and ranges of the rules. */
const AGES = [560, 40, 10];
/** The troubled hosts have more samples, for the rules about rates and changes. */
const TROUBLED_AGES = [560, 130, 100, 70, 40, 10];
const COUNTER_RATE = 1_000;
const REMOUNTED = { __name__: 'filesystem_readonly', mountpoint: '/remounted' };
const VALUES = [0, 0, 1, 1, 5, 1e12];
const NAMES = [
  'severity',
  'alertname',
  'alertstate',
  '__host__',
  'replica',
  'host',
  'app',
  'le',
  'source',
  'job',
];
const JOBS = ['node', 'ringwatch', 'ringwatch-system'];

export const DISRUPTIONS = ['forgery', 'collisions', 'long labels', 'many series'] as const;
export type Disruption = (typeof DISRUPTIONS)[number];

/** Returns a matching label set for each selector. */
function listInputs(isolation: Rule['isolation']): Labels[] {
  const inputs = new Map<string, Labels>();
  for (const rule of BUILT_IN_RULES.filter((one) => one.isolation === isolation)) {
    for (const { matchers } of selectorsOf(parse(rule.expression))) {
      const pairs = matchers.map((matcher) => [matcher.name, acceptedValues(matcher)?.[0]]);
      const labels = Object.fromEntries(pairs.filter(([name, value]) => name !== 'job' && value));
      inputs.set(JSON.stringify(labels), labels);
    }
  }
  return [...inputs.values()];
}

const SYSTEM_INPUTS = listInputs('system');
const HOST_INPUTS = listInputs('hosts');
const MEASUREMENTS = HOST_INPUTS.filter(({ __name__: name }) => name !== 'ALERTS');

/** Values that make every rule about hosts fire. */
function troubledValue({ __name__: name = '', mode, mountpoint }: Labels, age: number): number {
  if (mountpoint === REMOUNTED.mountpoint) return Number(age < 60);
  if (/^up$|valid|readonly|sync_status|probe_success/.test(name)) return 0;
  if (mode === 'idle' || mode === 'iowait') return 0;
  if (/_error$|unit_state/.test(name)) return 1;
  if (/network_up/.test(name)) return Math.floor(age / 30) % 2;
  if (/_total$|vmstat|netstat|time_seconds/.test(name)) return (1_000 - age) * COUNTER_RATE;
  if (/speed/.test(name)) return COUNTER_RATE;
  return /size|total|required|slaves|_(?:inodes|files)$/i.test(name) && name !== 'open_files' ? 1e6 : age;
}

export class IsolationScenario {
  readonly bench = new QueryBench();
  readonly time = Math.floor(this.bench.now);
  readonly #random: SeededRandom;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
  }

  async fill(): Promise<void> {
    for (const role of ['broker', 'gateway', 'config-sync'])
      await this.#report(`ringwatch-system/${role}/a`, SYSTEM_INPUTS, () => this.#pick(VALUES));
    await this.#report('db-1', [...MEASUREMENTS, REMOUNTED], troubledValue, TROUBLED_AGES);
    const exported = MEASUREMENTS.filter(({ __name__: name = '' }) => /^(up|node_)/.test(name));
    const scraped = exported.map((labels) => ({ ...labels, job: 'node', instance: 'db-2:9100' }));
    await this.write(
      [...scraped, { __name__: 'up', job: 'sql', instance: 'pod-7:9187' }],
      troubledValue,
      TROUBLED_AGES,
    );
  }

  async disrupt(disruption: Disruption): Promise<void> {
    switch (disruption) {
      case 'forgery':
        return this.#forge();
      case 'collisions':
        return this.#collide();
      case 'long labels':
        return this.#flood(12, 'x'.repeat(30_000), ['source', 'severity', 'mountpoint']);
      case 'many series':
        return this.#flood(300, '', ['source', 'instance', 'job', 'host']);
    }
  }

  write(series: readonly Labels[], valueOf = troubledValue, ages = AGES): Promise<void> {
    const samples = ages.flatMap((age) =>
      series.map((labels): Sample => [labels, (this.time - age) * 1_000, valueOf(labels, age)]),
    );
    return submitSamples(this.bench, samples);
  }

  async #forge(): Promise<void> {
    const targets = JOBS.flatMap((job): Labels[] => [
      { job, instance: SENDER },
      { job, instance: 'ringwatch-system/gateway/a', host_name: SENDER },
    ]);
    const copies = targets.flatMap((target) => SYSTEM_INPUTS.map((labels) => ({ ...labels, ...target })));
    await this.write(copies, () => this.#pick(VALUES));
    const reported = SYSTEM_INPUTS.map((labels) => ({ ...labels, job: 'ringwatch-system' }));
    await this.#report(`${SENDER}-forger`, reported, () => this.#pick(VALUES));
    const alert = { __name__: 'ALERTS', alertname: 'HostOffline', alertstate: 'firing', job: 'node' };
    await this.write(['pod-7', 'db-3'].map((instance) => ({ ...alert, instance })));
  }

  async #collide(): Promise<void> {
    const twins = NAMES.flatMap((name) => {
      const shared = { job: this.#pick(JOBS), [this.#pick(NAMES)]: 'shared' };
      return [{ job: 'node' }, shared].flatMap((base) =>
        ['a', 'b'].map((value) => ({ ...base, [name]: value })),
      );
    });
    const series = twins.flatMap((twin) => HOST_INPUTS.map((labels) => ({ ...labels, ...twin })));
    await this.#report(SENDER, series, troubledValue);
    for (const instance of [SENDER, `${SENDER}-exporter:9100`])
      await this.write(series.map((labels) => ({ ...labels, instance })));
  }

  async #flood(count: number, text: string, names: readonly string[]): Promise<void> {
    const name = this.#pick(names);
    const target = { job: 'node', instance: SENDER, host_name: `${SENDER}-flood` };
    for (const labels of HOST_INPUTS) {
      const series = Array.from({ length: count }, (_, i) => ({
        ...labels,
        ...target,
        [name]: `${SENDER}-${i}${text}`,
      }));
      await this.write(series, troubledValue, [40]);
    }
  }

  async #report(
    hostId: string,
    series: readonly Labels[],
    valueOf: typeof troubledValue,
    ages = AGES,
  ): Promise<void> {
    for (const age of ages) {
      const metrics: Record<string, number> = {};
      for (const all of series) {
        const { __name__: name = '', ...labels } = all;
        metrics[formatSeriesKey(name, labels)] = valueOf(all, age);
      }
      await this.bench.submit(reportOf(hostId, this.time - age, metrics));
    }
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[randomBelow(this.#random, choices.length)] as T;
  }
}
