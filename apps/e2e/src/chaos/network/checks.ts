/** The checks that only some parts make, while their fault is in place. */
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { formatSeconds, type Measurement } from './measurement.ts';
import { waitForPreferredLeaders } from './placement.ts';
import { BROKERS, GATEWAYS } from './plan.ts';
import type { Site } from './site.ts';
import { eventually } from './wait.ts';

/** Covers the detection, a self-report, `for: 30s` and two rule intervals. */
const NOTIFIED_WITHIN_MS = 120_000;
/** Includes Consul's own election. */
const CONFIGURED_WITHIN_MS = 60_000;
/** A broker updates its election counter every 5 s. */
const COUNTER_DELAY_MS = 6_000;
const RETENTION_MS = 30 * 86_400_000;

let configurationChanges = 0;

/** Guards against a rule that matches no traffic. */
export async function expectDrops({ filter }: Site): Promise<void> {
  assert((await filter.countDropped()) > 0, 'the fault dropped no packet');
}

/** Logs each broker's readiness and `ringwatch health`. @returns the output of that command. */
export async function recordDiagnosis({ deployment, observer, journal }: Site): Promise<string> {
  const readings = BROKERS.map(async (broker) => {
    const response = await observer.read(broker, '/readyz').catch((error: Error) => error.message);
    journal.log('readyz', { broker, response });
  });
  const health = await deployment.ringwatch('health');
  journal.log('health', health);
  await Promise.all(readings);
  return health.output;
}

export function hasWords(text: string, words: readonly string[]): boolean {
  return words.every((word) => new RegExp(`\\b${word}\\b`, 'i').test(text));
}

/** Waits for an alert whose labels or summary name all `subjects`. */
export async function expectAlert(
  measurement: Measurement,
  name: string,
  subjects: readonly string[],
): Promise<void> {
  const startMs = Date.now();
  await eventually(name, NOTIFIED_WITHIN_MS, () => {
    const texts = measurement.site.webhook.fired
      .filter(({ labels }) => labels['alertname'] === name)
      .map(({ labels, annotations }) => [...Object.values(labels), annotations['summary']].join(' '));
    assert(
      texts.some((text) => hasWords(text, subjects)),
      `no notification names ${subjects.join(' and ')}`,
    );
  });
  measurement.figures.push(`${name} after ${formatSeconds(Date.now() - startMs)}`);
}

/** Changes a document, which every broker and gateway must apply. */
export async function expectConfiguration({ site, figures }: Measurement): Promise<void> {
  const startMs = Date.now();
  configurationChanges++;
  const value = JSON.stringify({ historyRetentionMs: RETENTION_MS + configurationChanges * 1_000 });
  await eventually('a configuration change', CONFIGURED_WITHIN_MS, async () => {
    const put = await site.deployment.ringwatch(
      'config',
      'put',
      'brokers/settings',
      '--wait',
      '--value',
      value,
    );
    site.journal.log('config put', put);
    assert(put.isOk, put.output);
    // `--wait` ignores a silent process.
    const { output } = await site.deployment.ringwatch('config', 'status');
    for (const machine of [...BROKERS, ...GATEWAYS])
      assert(
        output.split('\n').some((line) => hasWords(line, [machine, 'current'])),
        output,
      );
  });
  figures.push(`configuration after ${formatSeconds(Date.now() - startMs)}`);
}

export interface Churn {
  readonly elections: number;
  /** The number of new TCP connections, by `FROM>TO:PORT`. */
  readonly connections: Readonly<Record<string, number>>;
}

/** Counts the elections and the new connections during `action`. */
export async function measureChurn(
  { site, figures }: Measurement,
  action: () => Promise<void>,
): Promise<Churn> {
  await waitForPreferredLeaders(site);
  await delay(COUNTER_DELAY_MS);
  const before = await site.observer.countElections();
  await site.filter.resetConnections();
  await action();
  await delay(COUNTER_DELAY_MS);
  const opened = await site.filter.listConnections();
  const elections = (await site.observer.countElections()) - before;
  const churn = { elections, connections: tally(opened) };
  site.journal.log('churn', churn);
  const ports = tally(opened.map((link) => link.slice(link.lastIndexOf(':') + 1)));
  figures.push(`elections ${elections}`, `new connections by port ${JSON.stringify(ports)}`);
  return churn;
}

function tally(keys: readonly string[]): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const key of keys) counts[key] = (counts[key] ?? 0) + 1;
  return counts;
}
