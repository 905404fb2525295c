/**
 * No unexpected alert appears, and the watchdog fires without interruption. The machine may really be short
 * of disk space or memory, so an alert about it is expected if Prometheus confirms its condition.
 */
import { hostname } from 'node:os';
import { send } from '../../prometheus/api-client.ts';
import { resultOf } from '../../prometheus/compare-responses.ts';
import type { Check } from '../check.ts';
import { WATCHDOG_ALERT } from '../host-rules.ts';
import type { ReferenceSystem } from '../reference-system.ts';
import { withReplayedSamples } from '../replayed-samples.ts';
import type { Trial } from '../trial.ts';
import { PROVOKED_ALERTS } from './exporter-hosts.ts';
import { pollRules } from './rules.ts';

const CHECK = 'alerts';
const POLL_MS = 2_000;
/** Prometheus must confirm a condition within this time of the alert's start, which allows for forwarding. */
const CONFIRMATION_SECONDS = 60;

/** The targets that are this machine. */
const REAL = '{instance=~"node-.*"}';
const LOW_DISK = `node_filesystem_avail_bytes${REAL} / node_filesystem_size_bytes < 0.11`;
/** The built-in rules about the machine in node exporter's metrics, with a margin for the other sampling. */
const MACHINE_CONDITIONS: Readonly<Record<string, string>> = {
  HostDiskNearlyFull: LOW_DISK,
  RingwatchDiskNearlyFull: LOW_DISK,
  HostDiskFullWithinADay: `predict_linear(node_filesystem_avail_bytes${REAL}[10m], 2 * 86400) < 0`,
  HostMemoryLow: `node_memory_MemAvailable_bytes${REAL} / node_memory_MemTotal_bytes < 0.11`,
  // The agent and the node exporter describe the same machine under different host ids.
  RingwatchMachineCountedTwice: `node_uname_info{nodename=${JSON.stringify(hostname())}}`,
};
/** Prometheus would confirm these rules because of the failing target, whose only alert is provoked. */
const NEVER = new Set(['HostOffline', 'RingwatchTargetDown']);
/** The killed broker stays down. */
const AFTER_KILL = new Set(['RingwatchBrokerDown', 'RingwatchUnderReplicated']);
/** An election makes these conditions true for a moment. They may be pending afterwards, but never fire. */
const AFTER_ELECTION = new Set([
  'RingwatchNoLeader',
  'RingwatchBrokersUnreachable',
  'RingwatchAcknowledgementsSlow',
  'RingwatchReportsRejected',
  'RingwatchRuleFailing',
]);
/** The metrics of the first elections reach these rules within this time. */
const START_MS = 60_000;

interface Sighting {
  readonly name: string;
  readonly query: string;
  readonly state: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly activeAtMs: number;
  readonly isAfterKill: boolean;
}

export function checkAlerts(trial: Trial, system: ReferenceSystem): Check {
  const startedAtMs = Date.now();
  const sightings = new Map<string, Sighting>();
  const firing = (name: string): Sighting[] =>
    [...sightings.values()].filter((one) => one.name === name && one.state === 'firing');

  const observe = async (): Promise<void> => {
    for (const { name, query, alerts = [] } of await pollRules(trial, system)) {
      if (name === WATCHDOG_ALERT && alerts.length === 0 && firing(name).length > 0)
        trial.fail(CHECK, `${name} has stopped firing`);
      for (const { state, activeAt, labels } of alerts) {
        if (name in PROVOKED_ALERTS && labels['instance'] === PROVOKED_ALERTS[name]) continue;
        const key = [name, query, state, activeAt].join();
        const isAfterKill = Date.now() >= trial.killedAtMs;
        if (!sightings.has(key))
          sightings.set(key, { name, query, state, labels, activeAtMs: Date.parse(activeAt), isAfterKill });
      }
    }
  };
  trial.repeat(CHECK, POLL_MS, observe);

  /** Returns the reason why an alert is expected, or undefined. */
  const explain = async (sighting: Sighting): Promise<string | undefined> => {
    const { name, state, activeAtMs, isAfterKill } = sighting;
    if (NEVER.has(name)) return undefined;
    if (name === 'RingwatchQueriesSlow') return 'slow queries';
    if (AFTER_KILL.has(name) && isAfterKill) return 'the kill';
    const followsElection = isAfterKill || activeAtMs < startedAtMs + START_MS;
    if (AFTER_ELECTION.has(name) && state === 'pending' && followsElection) return 'an election';
    if (isTrendOfAgent(sighting))
      return (await isConfirmedByReplay(system.api, sighting))
        ? "confirmed on the agent's samples"
        : undefined;
    return (await isConfirmed(system.prometheus.url, sighting)) ? 'confirmed by Prometheus' : undefined;
  };

  return {
    beforeKill: () => trial.until(WATCHDOG_ALERT, () => firing(WATCHDOG_ALERT).length > 0),
    async settle() {
      if (trial.killedPid === undefined) return;
      for (const name of trial.plan.alertsAfterKill) await trial.until(name, () => firing(name).length > 0);
    },
    async finish() {
      await observe();
      const starts = firing(WATCHDOG_ALERT).length;
      if (starts !== 1) trial.fail(CHECK, `${WATCHDOG_ALERT} started ${starts} times, expected once`);
      const expected = new Set<string>();
      for (const sighting of sightings.values()) {
        const { name, state, labels, activeAtMs } = sighting;
        const since = new Date(activeAtMs).toISOString();
        const reason = await explain(sighting);
        if (reason !== undefined) expected.add(`${name} ${state} (${reason})`);
        else trial.fail(CHECK, `${name}${JSON.stringify(labels)} was ${state}, and active from ${since}`);
      }
      trial.print('expected alerts:');
      for (const line of expected) trial.print(`  ${line}`);
    },
  };
}

/** A published rule that extrapolates the agent's series. */
function isTrendOfAgent({ name, query, labels }: Sighting): boolean {
  return (
    labels['instance'] === hostname() && query.includes('predict_linear') && !(name in MACHINE_CONDITIONS)
  );
}

/**
 * A trend depends on the times of the samples. The agent sees the disk use of the start, which may be over
 * before a target's first scrape.
 */
function isConfirmedByReplay(api: string, sighting: Sighting): Promise<boolean> {
  const metrics = [...new Set(sighting.query.match(/\bnode_\w+/g))];
  return withReplayedSamples({ api, instance: hostname(), metrics }, (url) => isConfirmed(url, sighting));
}

/** All targets are the same machine, so any of them can confirm a condition. */
async function isConfirmed(prometheusUrl: string, { name, query, activeAtMs }: Sighting): Promise<boolean> {
  const start = activeAtMs / 1_000 - CONFIRMATION_SECONDS;
  const end = Math.min(activeAtMs / 1_000 + CONFIRMATION_SECONDS, Date.now() / 1_000);
  const params = { query: MACHINE_CONDITIONS[name] ?? query, start, end, step: 1 };
  return resultOf(await send(prometheusUrl, { path: 'query_range', params })).length > 0;
}
