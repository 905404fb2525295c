import type { Cluster, PartitionMove } from '@ringwatch/contracts';
import type { JSX } from 'preact';
import { formatValue } from '../format/units.ts';
import { brokerName } from './broker-rows.ts';

const PHASES: Readonly<Record<string, string>> = {
  waiting: 'Waiting',
  log: 'Copying the log',
  history: 'Copying history',
  verifying: 'Verifying',
  promoting: 'Becoming a voter',
  stopped: 'Stopped',
  unknown: 'No report from the target',
};

interface MovesTableProps {
  /** Stopped moves first. */
  readonly moves: readonly PartitionMove[];
  readonly cluster: Cluster;
}

/** The replicas that are being copied, with their progress. */
export function MovesTable({ moves, cluster }: MovesTableProps): JSX.Element {
  const stopped = moves.filter(({ phase }) => phase === 'stopped').length;
  const summary = [
    `${moves.length} ${moves.length === 1 ? 'replica' : 'replicas'}`,
    ...(stopped > 0 ? [`${stopped} stopped`] : []),
    ...(cluster.movesPaused ? ['paused by "ringwatch moves pause"'] : []),
  ];
  return (
    <section class="card moves-card">
      <div class="matrix-head">
        <h2 id="moves">Moves</h2>
        <span class="muted">{summary.join(', ')}</span>
      </div>
      <div class="table-card" role="region" aria-labelledby="moves" tabIndex={0}>
        <table class="moves">
          <thead>
            <tr>
              <th scope="col">Partition</th>
              <th scope="col">To</th>
              <th scope="col">Progress</th>
            </tr>
          </thead>
          <tbody>
            {moves.map((move) => (
              <Row key={`${move.partition} ${move.target}`} move={move} cluster={cluster} />
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}

function Row({ move, cluster }: { readonly move: PartitionMove; readonly cluster: Cluster }): JSX.Element {
  const { partition, target, source, phase, bytesDone, bytesTotal, problem, waitReason } = move;
  // The total is an estimate, which a copy can exceed.
  const percent = Math.min(100, Math.floor((100 * bytesDone) / bytesTotal));
  return (
    <tr>
      <th scope="row">{partition}</th>
      <td>
        <span class="broker-name">{brokerName(cluster, target)}</span>
        {source !== undefined && <small>replaces {brokerName(cluster, source)}</small>}
      </td>
      <td class="move-progress">
        <span class={phase === 'stopped' ? 'move-stopped' : undefined}>{PHASES[phase] ?? phase}</span>
        {waitReason && <small>{waitReason}</small>}
        {bytesTotal > 0 && (
          <>
            <span class="muted">
              , {formatValue(bytesDone, 'bytes')} of {formatValue(bytesTotal, 'bytes')}
            </span>
            <span
              class="load-bar"
              role="progressbar"
              aria-label={`Partition ${partition}`}
              aria-valuenow={percent}
            >
              <span style={{ width: `${percent}%` }} />
            </span>
          </>
        )}
        {problem !== undefined && <small class="move-stopped">{problem}</small>}
      </td>
    </tr>
  );
}
