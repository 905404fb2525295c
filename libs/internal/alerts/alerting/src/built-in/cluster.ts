import { MINUTE, SECOND, worstOf, type Definition } from './definition.ts';

export const CLUSTER: readonly Definition[] = [
  {
    name: 'RingwatchBrokerDown',
    expression: `${worstOf('ringwatch_broker_down', 'broker')} > 0`,
    forMs: MINUTE,
    severity: 'critical',
    summary: 'Broker {{ $labels.broker }} is down',
    description:
      'Another failure may cost the quorum. Restart the broker, or remove it from the cluster if it is ' +
      'lost. If it runs, `ringwatch health` names its broken links.',
  },
  {
    name: 'RingwatchBrokerLinkDown',
    expression: `${worstOf('ringwatch_broker_link_down', 'broker', 'peer')} > 0`,
    forMs: 30 * SECOND,
    severity: 'critical',
    summary: 'The link between the brokers {{ $labels.broker }} and {{ $labels.peer }} is broken',
    description:
      'Both brokers run, but cannot reach each other, so another failure may cost the quorum. Check ' +
      'the firewalls, routes and MTUs between their gRPC and Raft ports.',
  },
  {
    name: 'RingwatchBrokerSlow',
    expression: `${worstOf('ringwatch_broker_slow', 'broker', 'resource')} > 0`,
    forMs: 15 * SECOND,
    severity: 'critical',
    summary: 'Broker {{ $labels.broker }} is far slower than its peers: {{ $labels.resource }}',
    description:
      'The other brokers have taken over its work, so another failure may stop the service. For ' +
      '`main-thread`, check its swapping, its CPU limit and its memory. For `disk`, check the latency of ' +
      'the disk that has its data directory.',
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
