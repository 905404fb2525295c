/** The sources that are not machines, such as pods, probes and jobs. The map omits them. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { AlertBadge } from '../alerts/alert-marks.tsx';
import { QueryNotes } from '../chart/query-notes.tsx';
import { usePolled, type Polled } from '../chart/use-polled.ts';
import { compileFind } from '../fleet/find-hosts.ts';
import { fleetMetric } from '../fleet/fleet-metrics.ts';
import { pollIntervalMs } from '../fleet/imported-hosts.ts';
import { naturalOrder } from '../format/natural-order.ts';
import { knownHosts, type KnownHost } from '../live/rest.ts';
import type { FleetRoute } from '../route.ts';
import { EmptyFleet } from '../shell/empty-fleet.tsx';
import { FindField } from '../shell/find-field.tsx';
import { HostLink } from '../shell/host-link.tsx';
import { Waiting } from '../shell/waiting.tsx';
import { SampleAge } from './sample-age.tsx';

interface Props {
  readonly route: FleetRoute;
}

const ROWS_PER_PAGE = 100;

async function loadOthers(signal: AbortSignal): Promise<readonly KnownHost[]> {
  const hosts = await knownHosts(signal, { source: 'samples', kind: 'other' });
  return hosts.filter(({ kind }) => kind !== 'machine').sort((a, b) => naturalOrder(a.hostId, b.hostId));
}

const refreshMs = (hosts: readonly KnownHost[]): number => pollIntervalMs(hosts.length);

function useSampleHosts(): Polled<readonly KnownHost[]> {
  return usePolled('', loadOthers, refreshMs);
}

/** The fleet page while there is no machine. */
export function SampleFleet({ route }: Props): JSX.Element {
  const polled = useSampleHosts();
  if (polled.loading) return <Waiting what="the fleet" />;
  if (!polled.value?.length) return <EmptyFleet />;
  return (
    <main class="page">
      <h1>Fleet</h1>
      <div class="toolbar">
        <FindField route={route} placeholder="Host name" />
      </div>
      <HostTable route={route} polled={polled} />
    </main>
  );
}

/** The section below the machines. It is empty without other hosts, and in the past. */
export function SampleHosts({ route }: Props): JSX.Element | null {
  const polled = useSampleHosts();
  return polled.value?.length && !route.frozen ? <HostTable route={route} polled={polled} /> : null;
}

function HostTable({
  route,
  polled,
}: Props & { readonly polled: Polled<readonly KnownHost[]> }): JSX.Element {
  const [count, setCount] = useState(ROWS_PER_PAGE);
  const search = compileFind(route.find, fleetMetric(route.metric));
  const hosts = (polled.value ?? []).filter(({ hostId: id, labels, status }) => {
    const host = { id, labels, now: undefined };
    return (route.status ?? status) === status && search.matchesIdentity(host) && search.matchesValues(host);
  });
  return (
    <>
      <h2>
        Other sources <span class="muted">{hosts.length}</span>
      </h2>
      <QueryNotes polled={polled} warnings={[]} />
      {hosts.length > 0 && (
        <div class="card table-card sample-hosts">
          <table>
            <caption class="visually-hidden">
              Pods, probes, jobs and other sources that are not machines
            </caption>
            <thead>
              <tr>
                <th scope="col">Host</th>
                <th scope="col">Status</th>
                <th scope="col">Last samples</th>
              </tr>
            </thead>
            <tbody>
              {hosts.slice(0, count).map((host) => (
                <tr key={host.hostId}>
                  <th scope="row">
                    <span class="host-cell">
                      <HostLink hostId={host.hostId} frozen={undefined} />
                      <AlertBadge hostId={host.hostId} />
                    </span>
                  </th>
                  <td class={`status-text status-${host.status}`}>{host.status}</td>
                  <td class="number">
                    <SampleAge host={host} />
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      {hosts.length > count && (
        <p>
          <button type="button" class="button" onClick={() => setCount(count + ROWS_PER_PAGE)}>
            Show more of the other {hosts.length - count} hosts
          </button>
        </p>
      )}
    </>
  );
}
