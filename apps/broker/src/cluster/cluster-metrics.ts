import type { ControlGroup, OtherBrokers, Peers } from '@ringwatch/cluster-node';
import { isReplaced, SLOW_RESOURCES } from '@ringwatch/cluster';
import type { Cluster, ClusterMember } from '@ringwatch/contracts';
import { publishConnection, type Check, type Metrics, type Readiness } from '@ringwatch/service';
import type { ClusterView } from './cluster-view.ts';

/** Clock skew matters because hosts set report timestamps, while brokers expire data by their own clocks. */
const CLOCK_OFFSET_MAX_MS = 1_000;

export interface ClusterParts {
  readonly view: ClusterView;
  readonly control: ControlGroup;
  readonly others: OtherBrokers;
  readonly peers: Pick<Peers, 'endedStreams'>;
  /** A member without a heartbeat for this long counts as down, even before the control group marks it. */
  readonly offlineMs: number;
}

/** Publishes this broker's view of the cluster as gauges and readiness checks. */
export function publishCluster(
  { view, control, others, peers, offlineMs }: ClusterParts,
  metrics: Metrics,
  readiness: Readiness,
): void {
  const gauge = (name: string, help: string, read: (cluster: Cluster) => number): unknown =>
    metrics.gauge(name, help, [], () => read(view.read()));
  gauge('ringwatch_brokers', 'Members of the cluster', ({ members }) => members.length);
  const downOf = ({ members }: Cluster): readonly string[] =>
    members.flatMap(({ id, state, silentMs, isLinkBroken = false }) => {
      const isSilent = silentMs >= offlineMs && !isLinkBroken;
      return state === 'down' || isSilent ? [id] : [];
    });
  gauge('ringwatch_brokers_down', 'Members that are down or have missed their heartbeats', (cluster) => {
    return downOf(cluster).length;
  });
  gauge('ringwatch_partitions_leaderless', 'Partitions without a leader', ({ partitions }) => {
    return partitions.filter(({ leader }) => leader === undefined).length;
  });
  gauge('ringwatch_partitions_under_replicated', 'Partitions with a voter that is down', (cluster) => {
    const down = downOf(cluster);
    return cluster.partitions.filter(({ replicas }) => replicas.some((id) => down.includes(id))).length;
  });
  gauge('ringwatch_partitions_moving', 'Partitions with a pending change of voters', ({ partitions }) => {
    return partitions.filter(({ replicas, wanted }) => wanted.some((id) => !replicas.includes(id))).length;
  });
  metrics.gauge(
    'ringwatch_clock_offset_seconds',
    "Offset of the median broker clock from this broker's clock",
    [],
    () => others.clockOffsetMs / 1_000,
  );
  publishSubjects(metrics, view, downOf);
  publishLinks(metrics, view);
  publishSlowBrokers(metrics, view);
  publishConnection(metrics, 'peer', () => ({
    isUp: Object.values(others.silentMs).every((silentMs) => silentMs < offlineMs),
    errors: peers.endedStreams,
  }));
  readiness.watch('cluster', () => control.check());
  readiness.watch('clock', () => clockCheck(others.clockOffsetMs));
}

/** Publishes the gauges whose labels name a broker or a partition. */
function publishSubjects(
  metrics: Metrics,
  view: ClusterView,
  downOf: (cluster: Cluster) => readonly string[],
): void {
  const publishByBroker = (
    name: string,
    help: string,
    readDown: (member: ClusterMember, cluster: Cluster) => number,
  ): void =>
    metrics.gauges(name, help, ['broker'], () => {
      const cluster = view.read();
      const down = downOf(cluster);
      return cluster.members.map((member) => [
        { broker: member.name ?? member.id },
        down.includes(member.id) ? readDown(member, cluster) : 0,
      ]);
    });
  publishByBroker(
    'ringwatch_broker_down',
    'Whether the broker is down and not replaced',
    (member, { members }) => Number(!isReplaced(member, members)),
  );
  publishByBroker(
    'ringwatch_broker_missing_votes',
    'Partitions of which the broker is a voter, while it is down',
    ({ id }, { partitions }) => partitions.filter(({ replicas }) => replicas.includes(id)).length,
  );
  metrics.gauges(
    'ringwatch_partition_leaderless',
    'Whether the partition has no leader',
    ['partition'],
    () => {
      const { partitions } = view.read();
      return partitions.map(({ leader }, i) => [{ partition: String(i) }, Number(leader === undefined)]);
    },
  );
}

/** Both ends of a link publish the same labels, so that it raises one alert. */
function publishLinks(metrics: Metrics, view: ClusterView): void {
  const help = 'Whether the link between two running brokers is broken';
  metrics.gauges('ringwatch_broker_link_down', help, ['broker', 'peer'], () => {
    const { members } = view.read();
    const ownName = members.find(({ id }) => id === view.self)?.name ?? view.self;
    const others = members.filter(({ id }) => id !== view.self);
    return others.map(({ id, name = id, isLinkBroken = false }) => {
      const labels = ownName < name ? { broker: ownName, peer: name } : { broker: name, peer: ownName };
      return [labels, Number(isLinkBroken)];
    });
  });
}

function publishSlowBrokers(metrics: Metrics, view: ClusterView): void {
  const help = 'Whether the broker runs, but the resource makes it far slower than its peers';
  metrics.gauges('ringwatch_broker_slow', help, ['broker', 'resource'], () => {
    const { members } = view.read();
    return (members.length > 1 ? members : []).flatMap(({ id, name = id, slowResource }) =>
      SLOW_RESOURCES.map(
        (resource) => [{ broker: name, resource }, Number(resource === slowResource)] as const,
      ),
    );
  });
}

function clockCheck(offsetMs: number): Check {
  if (Math.abs(offsetMs) <= CLOCK_OFFSET_MAX_MS) return { state: 'ok' };
  const seconds = Math.abs(offsetMs / 1_000).toFixed(1);
  const detail = `this broker's clock is ${seconds} s ${offsetMs > 0 ? 'behind' : 'ahead of'} the others`;
  return { state: 'degraded', detail };
}
