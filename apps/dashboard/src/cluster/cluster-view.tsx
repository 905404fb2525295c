/** The brokers page: the members of the cluster and their roles for each partition. */
import type { Cluster } from '@ringwatch/contracts';
import type { JSX } from 'preact';
import { formatTime } from '../format/units.ts';
import { nowMs } from '../live/live-state.ts';
import { useReports } from '../shell/use-reports.ts';
import { Waiting } from '../shell/waiting.tsx';
import { brokerRows, hostsOf, leaderless } from './broker-rows.ts';
import { BrokersTable } from './brokers-table.tsx';
import { LimitsTable } from './limits-table.tsx';
import { PartitionMatrix } from './partition-matrix.tsx';
import { useCluster, type ClusterPoll } from './use-cluster.ts';

/** The cluster is polled every second, so a response of this age is outdated. */
const OLD_AFTER_MS = 3_000;

export function ClusterView(): JSX.Element {
  useReports();
  const answer = useCluster();
  const { cluster, limits } = answer;
  if (cluster === undefined) return <Waiting what="the brokers" />;
  const rows = brokerRows(cluster);
  const isAlone = rows.length === 1;
  return (
    <main class="page">
      <div class="page-head">
        <h1>Brokers</h1>
        <span class="muted">{sizeText(cluster)}</span>
      </div>
      <OutdatedNote answer={answer} />
      <Leaderless cluster={cluster} />
      {isAlone && <SingleBrokerNote />}
      <div class="cluster-cards">
        <BrokersTable rows={rows} />
        {!isAlone && <PartitionMatrix rows={rows} partitions={cluster.partitions} />}
        {limits.length > 0 && <LimitsTable limits={limits} />}
      </div>
    </main>
  );
}

/** Warns that the status is outdated. A single failed poll is ignored, because the next usually succeeds. */
function OutdatedNote({ answer: { atMs, problem } }: { readonly answer: ClusterPoll }): JSX.Element | null {
  if (problem === undefined || nowMs.value - atMs < OLD_AFTER_MS) return null;
  return (
    <p class="note note-warn" role="status">
      <span>
        <b>Last updated at {formatTime(atMs / 1000)}:</b> {problem}.
      </span>
    </p>
  );
}

function Leaderless({ cluster }: { readonly cluster: Cluster }): JSX.Element | null {
  const lost = leaderless(cluster);
  if (lost.length === 0) return null;
  const isAll = lost.length === cluster.partitions.length;
  const which = `${lost.length === 1 ? 'partition' : 'the partitions'} ${lost.join(', ')}`;
  return (
    <p class="note note-error" role="alert">
      <span>
        <b>No broker leads {isAll ? 'any partition' : which}.</b> Reports for{' '}
        {lost.length === 1 ? 'it' : 'them'} wait until one does.
      </span>
    </p>
  );
}

function SingleBrokerNote(): JSX.Element {
  return (
    <p class="note note-info">
      <span>
        This is the only broker, so no reports are accepted while it is down. <code>npm start</code> runs
        three brokers, which replicate every report. See <code>docs/operations/cluster.md</code> to add
        brokers.
      </span>
    </p>
  );
}

const FOUND_BY: Readonly<Record<string, string>> = {
  consul: 'found through Consul',
  peers: 'named by --peers',
};

function sizeText({ members, partitions, foundBy }: Cluster): string {
  const counted = (count: number, what: string): string => `${count} ${what}${count === 1 ? '' : 's'}`;
  return [
    counted(members.length, 'broker'),
    counted(partitions.length, 'partition'),
    counted(hostsOf(partitions), 'host'),
    ...(FOUND_BY[foundBy] === undefined ? [] : [`brokers ${FOUND_BY[foundBy]}`]),
  ].join(', ');
}
