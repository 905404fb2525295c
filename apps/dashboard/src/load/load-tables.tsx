/** The tables of the Load page. */
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import { formatValue } from '../format/units.ts';
import { formatRoute, hostRoute, navigate, type Route } from '../route.ts';
import { followLink } from '../shell/host-link.tsx';
import { charactersOf, shownName, shownText } from '../shell/shown-name.ts';
import { useViewFlag } from '../shell/use-view-option.ts';

export type Ranking = GatewayResponses['getLoad'];

interface TableProps {
  readonly ranking: Ranking;
}

const FIRST_ROWS = 5;
const FIRST_CHARACTERS = 160;
/** The pseudo-host that owns the series without an instance and a job, such as results of rules. */
const NO_HOST = 'job:';
const PROMQL_KINDS: ReadonlySet<string> = new Set(['query', 'query_range', 'rule']);
const PROTOCOLS: Readonly<Record<string, string>> = {
  json: 'JSON reports',
  grpc: 'gRPC',
  otlp: 'OTLP',
  rule: 'rule results',
};

export function formatAmount(amount: number): string {
  return amount.toLocaleString(
    'en',
    amount < 10 ? { maximumSignificantDigits: 2 } : { maximumFractionDigits: 0 },
  );
}

export function SendersTable({ ranking: { senders, samplesPerSecond } }: TableProps): JSX.Element {
  const rows = senders.map((sender) => (
    <tr key={`${sender.protocol} ${sender.name}`}>
      <th scope="row">
        <bdi>{shownName(sender.name)}</bdi>
        <small>
          {PROTOCOLS[sender.protocol] ?? sender.protocol}
          {!['', NO_HOST].includes(sender.heaviestHost) && (
            <>
              , heaviest host{' '}
              <Link to={hostRoute(sender.heaviestHost)}>{shownName(sender.heaviestHost)}</Link>
            </>
          )}
        </small>
      </th>
      <ShareCell amount={sender.samplesPerSecond} total={samplesPerSecond} />
      <td class="number">{formatAmount(sender.requestsPerSecond)}</td>
    </tr>
  ));
  return <Section subject="senders" columns={['Sender', 'Samples/s', 'Requests/s']} rows={rows} />;
}

export function HostsTable({ ranking: { hosts, series, samplesPerSecond } }: TableProps): JSX.Element {
  const rows = hosts.map((host) => (
    <tr key={host.hostId}>
      <th scope="row">
        {host.hostId === NO_HOST ? (
          'Series without a host or job'
        ) : (
          <Link to={hostRoute(host.hostId)}>{shownName(host.hostId)}</Link>
        )}
        {host.sender !== '' && (
          <small>
            from <bdi>{shownName(host.sender)}</bdi> by {PROTOCOLS[host.protocol] ?? host.protocol}
          </small>
        )}
      </th>
      <ShareCell amount={host.series} total={series} />
      <ShareCell amount={host.samplesPerSecond} total={samplesPerSecond} />
    </tr>
  ));
  return <Section subject="hosts" columns={['Host', 'Series', 'Samples/s']} rows={rows} />;
}

export function QueriesTable({ ranking: { queries } }: TableProps): JSX.Element {
  const rows = queries.map(({ client, kind, text, runs, failures, durationMs, samples }) => (
    <tr key={`${client}\n${kind}\n${text}`}>
      <th scope="row">
        <QueryText kind={kind} text={text} />
        <small>
          from <bdi>{shownName(client)}</bdi>
          {samples > 0 && `, read ${formatAmount(samples)} samples`}
        </small>
      </th>
      <td class="number">{formatValue(durationMs / 1_000, 'seconds')}</td>
      <td class="number">
        {formatAmount(runs)}
        {failures > 0 && <small>{formatAmount(failures)} failed</small>}
      </td>
    </tr>
  ));
  return <Section subject="queries" columns={['Query', 'Total time', 'Runs']} rows={rows} />;
}

/** It is no link to Explore, which would run the expensive query again. */
function QueryText({ kind, text }: { readonly kind: string; readonly text: string }): JSX.Element {
  const [isWhole, setIsWhole] = useState(false);
  const characters = charactersOf(shownText(PROMQL_KINDS.has(kind) ? text : `${kind} ${text}`));
  if (characters.length <= FIRST_CHARACTERS) return <code>{characters.join('')}</code>;
  return (
    <>
      <code>{isWhole ? characters.join('') : `${characters.slice(0, FIRST_CHARACTERS).join('')}…`}</code>{' '}
      <button type="button" class="load-more" aria-expanded={isWhole} onClick={() => setIsWhole(!isWhole)}>
        Show {isWhole ? 'less' : 'all'}
      </button>
    </>
  );
}

interface SectionProps {
  readonly subject: string;
  readonly columns: readonly string[];
  readonly rows: readonly JSX.Element[];
}

function Section({ subject, columns, rows }: SectionProps): JSX.Element {
  const [showsAll, setShowsAll] = useViewFlag(`all.${subject}`);
  const title = `Heaviest ${subject}`;
  return (
    <section class={`load-${subject}`} aria-label={title}>
      <h2>{title}</h2>
      {rows.length === 0 && <p class="muted">No {subject} in this period.</p>}
      {rows.length > 0 && (
        <div class="card table-card">
          <table>
            <thead>
              <tr>
                {columns.map((column) => (
                  <th key={column} scope="col">
                    {column}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>{showsAll ? rows : rows.slice(0, FIRST_ROWS)}</tbody>
          </table>
        </div>
      )}
      {rows.length > FIRST_ROWS && (
        <button type="button" class="button" aria-expanded={showsAll} onClick={() => setShowsAll(!showsAll)}>
          Show {showsAll ? FIRST_ROWS : rows.length} {subject}
        </button>
      )}
    </section>
  );
}

function ShareCell({ amount, total }: { readonly amount: number; readonly total: number }): JSX.Element {
  const share = total === 0 ? 0 : Math.min(1, amount / total);
  return (
    <td class="number">
      {formatAmount(amount)}
      <small>{(100 * share).toFixed(1)}%</small>
      <span class="load-share" aria-hidden="true">
        <span style={{ width: `${100 * share}%` }} />
      </span>
    </td>
  );
}

function Link({ to, children }: { readonly to: Route; readonly children: ComponentChildren }): JSX.Element {
  return (
    <a href={formatRoute(to)} onClick={(event) => followLink(event, () => navigate(to))}>
      <bdi>{children}</bdi>
    </a>
  );
}
