import type { ClusterPartition } from '@ringwatch/contracts';
import type { JSX } from 'preact';
import { formatValue } from '../format/units.ts';
import type { BrokerRow } from './broker-rows.ts';
import { DutyLegend, DutyMark } from './duty-mark.tsx';

interface PartitionMatrixProps {
  readonly rows: readonly BrokerRow[];
  readonly partitions: readonly ClusterPartition[];
}

/** A matrix of each broker's role for each partition, with the partition's host count. */
export function PartitionMatrix({ rows, partitions }: PartitionMatrixProps): JSX.Element {
  const looks = partitions.map(({ leader }) => (leader === undefined ? 'lost' : undefined));
  return (
    <section class="card">
      <div class="matrix-head">
        <h2 id="partitions">Partitions</h2>
        <DutyLegend />
      </div>
      <div class="table-card" role="region" aria-labelledby="partitions" tabIndex={0}>
        <table class="matrix">
          <thead>
            <tr>
              <th scope="col">Broker</th>
              {looks.map((look, partition) => (
                <th key={partition} scope="col" class={look}>
                  {partition}
                  {look === 'lost' && <span class="visually-hidden"> without leader</span>}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map(({ id, name, state, duties }) => (
              <tr key={id} class={state === 'silent' || state === 'down' ? 'absent' : undefined}>
                <th scope="row">
                  <span class="broker-name">{name}</span>
                  {state !== 'active' && <small>{state}</small>}
                </th>
                {duties.map((duty, partition) => (
                  <td key={partition} class={looks[partition]}>
                    <DutyMark duty={duty} />
                  </td>
                ))}
              </tr>
            ))}
            <tr class="matrix-hosts">
              <th scope="row">Hosts</th>
              {partitions.map(({ hosts }, partition) => (
                <td key={partition} class={looks[partition]}>
                  {formatValue(hosts, 'number')}
                </td>
              ))}
            </tr>
          </tbody>
        </table>
      </div>
    </section>
  );
}
