/** The rows of losses.full.e2e.spec.ts in which results differ from those of the sending Prometheus. */
import { hostname, release } from 'node:os';
import { expect, vi } from 'vitest';
import { startAgent } from './agent-losses.ts';
import type { Row, WatchedBroker } from './watched-broker.ts';

const sample = (labels: Record<string, string>, ageMs = 0) => ({
  labels: { __name__: 'm', instance: 'db-1', ...labels },
  timesMs: [Date.now() - ageMs],
  values: [1],
});

async function startWithPairs(system: WatchedBroker): Promise<void> {
  // config-sync accepts this setting only when a broker has reported the cluster version.
  await system.configure('alert-rules/Unused', { expression: 'unused', severity: 'info' });
  await system.start();
  await vi.waitFor(
    () =>
      system.configure('brokers/settings', {
        haPairs: { clusterLabel: 'cluster', replicaLabel: 'replica' },
      }),
    { timeout: 60_000, interval: 1_000 },
  );
}

export const PROMETHEUS_ROWS: readonly Row[] = [
  {
    when: "an HA pair's elected replica is late",
    warning: /RingwatchHaReplicaBehind: .* pair eu .*: late/,
    async provoke(system) {
      await startWithPairs(system);
      system.repeat(() =>
        system.write(
          sample({ cluster: 'eu', replica: 'a' }, 600_000),
          sample({ cluster: 'eu', replica: 'b' }),
        ),
      );
      return async () => {
        expect((await system.cli('ha-pairs')).output).toMatch(
          /eu +a +elected .* 6\d\d s ago .* late\neu +b +standby/,
        );
        expect(await system.cli('ha-pairs', 'failover', 'eu', 'b')).toMatchObject({ code: 0 });
      };
    },
  },
  {
    when: "an HA pair's label is exposed",
    warning: /RingwatchHaSeriesDropped: .* pair elasticsearch/,
    async provoke(system) {
      await startWithPairs(system);
      let ownLabel: string | undefined = 'elasticsearch';
      const ofSite = (site: string) =>
        [1, 2].map((n) => sample({ cluster: ownLabel ?? site, replica: site + n, instance: `es.${site}` }));
      system.repeat(() => system.write(...ofSite('eu'), ...ofSite('us')));
      return () => (ownLabel = undefined);
    },
  },
  {
    when: "an agent's machine is scraped too",
    warning: /RingwatchMachineCountedTwice: .* web-1/,
    async provoke(system) {
      const agent = await startAgent(system);
      const labels = { __name__: 'node_uname_info', job: 'node', nodename: hostname(), release: release() };
      system.repeat(() => system.write(sample({ ...labels, instance: 'localhost:9100' })));
      return async () => {
        await agent.stop();
        await startAgent(system, '--aliases=off');
      };
    },
  },
];
