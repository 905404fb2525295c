/** The rules about results that differ from those of the Prometheus servers that send the data. */
import { INSTANCE, MINUTE, worstOf, type Definition } from './definition.ts';

const ELECTED = 'The elected replica of HA pair {{ $labels.pair }}';
const FAILOVER = 'run `ringwatch ha-pairs failover PAIR REPLICA`';

export const HA_PAIRS: readonly Definition[] = [
  {
    name: 'RingwatchHaReplicaBehind',
    expression: `${worstOf('ringwatch_ha_pair_problem{problem!="series_missing"}', 'pair', 'problem')} > 0`,
    forMs: 2 * MINUTE,
    severity: 'critical',
    summary: `${ELECTED} is behind its standby: {{ $labels.problem }}`,
    description:
      "Its samples are late or all its scrapes fail, while the standby's current samples are dropped. " +
      `Compare the replicas with \`ringwatch ha-pairs\`, and ${FAILOVER}.`,
  },
  {
    name: 'RingwatchHaSeriesDropped',
    expression: `${worstOf('ringwatch_ha_pair_problem{problem="series_missing"}', 'pair')} > 0`,
    forMs: 2 * MINUTE,
    severity: 'warning',
    summary: `${ELECTED} lacks series that a standby sends`,
    description:
      'These series are acknowledged and dropped. Give servers with different targets different values of ' +
      'haPairs.clusterLabel, and choose a label that no exporter sets. If the elected replica cannot ' +
      `reach its targets, ${FAILOVER}.`,
  },
];

export const ALIASES: readonly Definition[] = [
  {
    name: 'RingwatchMachineCountedTwice',
    expression:
      'max by (job, instance) (node_uname_info{job="ringwatch"} and on (nodename, release) ' +
      'node_uname_info{job!="ringwatch", nodename!~"localhost.*"})',
    forMs: MINUTE,
    severity: 'warning',
    summary: `Queries of node exporter's metrics count the machine ${INSTANCE} twice`,
    description:
      'Its agent and its node exporter have different host ids. Start the agent with ' +
      "--aliases off (RINGWATCH_ALIASES=off), or set the target's label `host_name` to the agent's host id.",
  },
];
