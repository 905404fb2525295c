import { MINUTE, worstOf, type Definition } from './definition.ts';

export const CLUSTER: readonly Definition[] = [
  {
    name: 'RingwatchBrokerDown',
    expression: `${worstOf('ringwatch_broker_down', 'broker')} > 0`,
    forMs: MINUTE,
    severity: 'critical',
    summary: 'Broker {{ $labels.broker }} is down',
    description:
      'Another failure may cost the quorum. Restart the broker, or remove it from the cluster if it is lost.',
  },
  {
    name: 'RingwatchNoLeader',
    expression: `${worstOf('ringwatch_partition_leaderless', 'partition')} > 0`,
    forMs: MINUTE,
    severity: 'critical',
    summary: 'Partition {{ $labels.partition }} has no leader',
    description:
      'The partition accepts no data. A remote_write sender retries in order, so its queue stops for all ' +
      "hosts. Restart a majority of the partition's voters and check their Raft ports, or run " +
      '`ringwatch recover` if they are lost.',
  },
  {
    name: 'RingwatchUnderReplicated',
    expression: `${worstOf('ringwatch_broker_missing_votes', 'broker')} > 0`,
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: '{{ $value }} partition(s) lack their voter {{ $labels.broker }}',
    description:
      'These partitions tolerate fewer failures. Restart the broker, or add a broker that can replace it.',
  },
  {
    // A rolling restart causes two to three elections per Raft group. The control group is the extra one.
    name: 'RingwatchRepeatedElections',
    expression:
      'sum by (job) (increase(ringwatch_elections_total[10m])) > ' +
      `5 * (${worstOf('ringwatch_partitions')} + 1)`,
    forMs: MINUTE,
    severity: 'warning',
    summary: 'Brokers started about {{ printf "%.0f" $value }} elections in 10 minutes',
    description:
      'Each election pauses a partition. Check for packet loss between the brokers, slow fsyncs, CPU ' +
      'starvation and brokers that keep restarting.',
  },
];
