import type { Cluster } from '@ringwatch/contracts';
import type { JSX } from 'preact';
import { partitionsWith, type BrokerRow } from './broker-rows.ts';
import type { BrokerSelection } from './brokers-table.tsx';
import { colourOf, COLOURS_MAX, OUTER_RADIUS, pointAt, sector, sectorsByBroker } from './ring-layout.ts';

const LABELS_MAX = 16;
const MOVE_RADII = [OUTER_RADIUS + 3, OUTER_RADIUS + 7] as const;
const LABEL_RADIUS = OUTER_RADIUS + 19;

/** The partitions on the ring, each with its leader in the outer band and its other voters inside. */
export function PartitionRing(props: BrokerSelection & { readonly cluster: Cluster }): JSX.Element {
  const { cluster, rows, selected, onSelect } = props;
  const count = cluster.partitions.length;
  const step = Math.ceil(count / LABELS_MAX);
  const labelled = Array.from({ length: Math.floor(count / step) }, (_, i) => i * step);
  const moves = cluster.load?.moves ?? [];
  const marks = (isStopped: boolean): string =>
    moves
      .filter(({ phase }) => (phase === 'stopped') === isStopped)
      .map(({ partition }) => sector(partition, count, ...MOVE_RADII))
      .join('');
  return (
    <section class="card ring-card" aria-labelledby="ring">
      <div class="ring-head">
        <h2 id="ring">Ring</h2>
        {rows.length > 1 && (
          <select
            class="button"
            aria-label="Broker to highlight"
            value={selected?.id ?? ''}
            onChange={({ currentTarget }) => onSelect(currentTarget.value)}
          >
            {rows.length <= COLOURS_MAX && <option value="">All brokers</option>}
            {rows.map(({ id, name }) => (
              <option key={id} value={id}>
                {name}
              </option>
            ))}
          </select>
        )}
      </div>
      <svg class="ring" viewBox="-182 -182 364 364" role="img" aria-label={`Ring of ${count} partitions`}>
        {Array.from(sectorsByBroker(cluster.partitions), ([id, path]) => {
          if (id === '') return <path key={id} class="ring-leaderless" d={path} />;
          if (selected !== undefined && selected.id !== id)
            return <path key={id} class="ring-unselected" d={path} />;
          return (
            <path
              key={id}
              class="ring-broker"
              style={{ fill: colourOf(rows, id) ?? 'var(--accent)' }}
              d={path}
            />
          );
        })}
        <path class="ring-moving" d={marks(false)} />
        <path class="ring-stopped" d={marks(true)} />
        {labelled.map((partition) => {
          const [x, y] = pointAt((partition + 0.5) / count, LABEL_RADIUS);
          return (
            <text key={partition} x={x} y={y}>
              {partition}
            </text>
          );
        })}
        <text class="ring-count" y={-8}>
          {selected === undefined ? count : partitionsWith(selected, 'leads', 'votes', 'leaves').length}
        </text>
        <text y={16}>{selected === undefined ? 'partitions' : `of ${count} on ${selected.name}`}</text>
      </svg>
      {selected !== undefined && <BrokerPartitions row={selected} />}
      <p class="muted">
        The outer band shows each partition's leader, and the inner bands its other voters.
        {moves.length > 0 && ' A mark outside the ring is a move, in red if it has stopped.'}
      </p>
    </section>
  );
}

/** The text equivalent of a highlighted broker. */
function BrokerPartitions({ row }: { readonly row: BrokerRow }): JSX.Element {
  const lists = [
    ['Leads', partitionsWith(row, 'leads')],
    ['Also votes in', partitionsWith(row, 'votes', 'leaves')],
    ['Receives', partitionsWith(row, 'arrives')],
    ['Gives up', partitionsWith(row, 'leaves')],
  ] as const;
  return (
    <div>
      {lists.map(([label, numbers]) =>
        numbers.length === 0 ? null : (
          <p key={label}>
            <b>{label}</b> {numbers.length === 1 ? 'partition' : 'partitions'} {numbers.join(', ')}
          </p>
        ),
      )}
    </div>
  );
}
