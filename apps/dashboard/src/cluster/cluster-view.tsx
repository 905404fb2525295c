/** The brokers page: the ring, each broker's share and load, and the moves. */
import type { Cluster } from '@ringwatch/contracts';
import type { JSX } from 'preact';
import { formatTime } from '../format/instant.ts';
import { nowMs } from '../live/live-state.ts';
import { useReports } from '../shell/use-reports.ts';
import { Waiting } from '../shell/waiting.tsx';
import { BackupAges } from './backup-ages.tsx';
import { brokerRows, hostsOf } from './broker-rows.ts';
import { BrokersTable } from './brokers-table.tsx';
import { leaderless } from './cluster-health.ts';
import { LimitsTable } from './limits-table.tsx';
import { MovesTable } from './moves-table.tsx';
import { PartitionMatrix } from './partition-matrix.tsx';
import { PartitionRing } from './partition-ring.tsx';
import { COLOURS_MAX } from './ring-layout.ts';
import { useCluster, type ClusterPoll } from './use-cluster.ts';
import { useViewText } from '../shell/use-view-option.ts';
import './cluster.css';

/** The cluster is polled every second, so a response of this age is outdated. */
const OLD_AFTER_MS = 3_000;
/** A larger matrix is unreadable. The ring then lists the partitions of the selected broker. */
const MATRIX_PARTITIONS_MAX = 64;

export function ClusterView(): JSX.Element {
  useReports();
  const answer = useCluster();
  const { cluster, limits } = answer;
  const [selectedId, select] = useViewText('broker');
  if (cluster === undefined) return <Waiting what="the brokers" />;
  const rows = brokerRows(cluster);
  const isAlone = rows.length === 1;
  const hasColours = rows.length <= COLOURS_MAX;
  // Without colours, the ring shows nothing but the selected broker.
  const selected = rows.find(({ id }) => id === selectedId) ?? (hasColours ? undefined : rows[0]);
  const hasMatrix = !isAlone && hasColours && cluster.partitions.length <= MATRIX_PARTITIONS_MAX;
  const moves = cluster.load?.moves ?? [];
  return (
    <main class="page">
      <div class="page-head">
        <h1>Brokers</h1>
        <span class="muted">{sizeText(cluster)}</span>
      </div>
      <OutdatedNote answer={answer} />
      <Leaderless cluster={cluster} />
      {isAlone && <SingleBrokerNote />}
      <BackupAges backups={cluster.backups} />
      <div class="cluster-cards">
        {moves.length > 0 && <MovesTable moves={moves} cluster={cluster} />}
        <div class="cluster-overview">
          <PartitionRing cluster={cluster} rows={rows} selected={selected} onSelect={select} />
          <BrokersTable rows={rows} selected={selected} onSelect={select} />
        </div>
        {hasMatrix && <PartitionMatrix rows={rows} partitions={cluster.partitions} />}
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

function sizeText({ members, partitions, foundBy, settingsPosition }: Cluster): string {
  const counted = (count: number, what: string): string => `${count} ${what}${count === 1 ? '' : 's'}`;
  return [
    counted(members.length, 'broker'),
    counted(partitions.length, 'partition'),
    counted(hostsOf(partitions), 'host'),
    ...(FOUND_BY[foundBy] === undefined ? [] : [`brokers ${FOUND_BY[foundBy]}`]),
    ...(settingsPosition === undefined ? [] : [`settings at log position ${settingsPosition}`]),
  ].join(', ');
}
