/** The read-only page of the configuration: stores, consumers, documents, history and drift. */
import type { JSX } from 'preact';
import { usePolled } from '../chart/use-polled.ts';
import { formatInstant } from '../format/instant.ts';
import type { ConfigurationRoute } from '../route.ts';
import { getOverview, type Overview, type StoreStatus } from './configuration-api.ts';
import './configuration.css';
import { ConsumersTable } from './consumers-table.tsx';
import { Documents } from './documents.tsx';
import { LoadState, permittedValue } from './load-state.tsx';

const REFRESH_MS = 3_000;

export function ConfigurationView({ route }: { readonly route: ConfigurationRoute }): JSX.Element {
  const polled = usePolled('overview', getOverview, REFRESH_MS);
  const overview = permittedValue(polled);
  return (
    <main class="page configuration" aria-busy={polled.loading}>
      <div class="page-head">
        <h1>Configuration</h1>
        <span class="muted">
          Read-only. Make changes with <code>ringwatch config</code>.
        </span>
      </div>
      <LoadState polled={polled} what="the configuration" />
      {overview && (
        <>
          <Stores overview={overview} />
          <ConsumersTable consumers={overview.consumers} />
          <Documents families={overview.families} route={route} />
          <Drift drift={overview.drift} copy={overview.copy} />
        </>
      )}
    </main>
  );
}

function Stores({ overview }: { readonly overview: Overview }): JSX.Element {
  const { authority, copy, mode, comparisons, mismatches, lagMs } = overview;
  const figures = [
    ['Comparisons', comparisons, ''],
    ['Mismatches', mismatches, ''],
    ['Lag', lagMs, ' ms'],
  ] as const;
  return (
    <dl class="card config-stores">
      <Store title="Source of truth" status={authority} />
      <Store title="Copy" status={copy} />
      <div>
        <dt>Mode</dt>
        <dd>{mode ?? 'dual'}</dd>
      </div>
      {copy &&
        figures.map(([title, figure, unit]) => (
          <div key={title}>
            <dt>{title}</dt>
            <dd>{typeof figure === 'number' ? `${figure.toLocaleString('en')}${unit}` : 'unknown'}</dd>
          </div>
        ))}
    </dl>
  );
}

function Store({
  title,
  status,
}: {
  readonly title: string;
  readonly status: StoreStatus | null;
}): JSX.Element {
  return (
    <div>
      <dt>{title}</dt>
      <dd>
        {status?.store ?? 'none'}
        {status?.fault && <small class="status-text status-offline">{status.fault}</small>}
      </dd>
    </div>
  );
}

function Drift({ drift, copy }: Pick<Overview, 'drift' | 'copy'>): JSX.Element {
  return (
    <section aria-label="Drift">
      <h2>Drift</h2>
      {drift.length === 0 ? (
        <p class="card config-empty">
          {copy ? 'No drift since config-sync started.' : 'Drift is tracked only with a Redis copy.'}
        </p>
      ) : (
        <ul class="card config-rows">
          {drift.toReversed().map(({ id, what, atMs }, i) => (
            <li key={i}>
              <span class="muted">{formatInstant(atMs / 1_000)}</span> <code>{id}</code>: {what}
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}
