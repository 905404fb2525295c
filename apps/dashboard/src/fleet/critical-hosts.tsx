import type { JSX } from 'preact';
import { formatValue } from '../format/units.ts';
import type { TimeSpan } from '../route.ts';
import { HostLink } from '../shell/host-link.tsx';
import type { FleetHost, FleetStore } from './fleet-store.ts';
import { severityOf, type Thresholds } from './thresholds.ts';

const NAMED_MAX = 8;

export interface CriticalHostsProps {
  readonly store: FleetStore;
  readonly hosts: readonly FleetHost[];
  readonly thresholds: Thresholds | undefined;
  readonly frozen: TimeSpan | undefined;
}

/** Names the map's red cells, which may be too small for text. Its fixed height keeps the map in place. */
export function CriticalHosts({ store, hosts, thresholds, frozen }: CriticalHostsProps): JSX.Element {
  const offline = new Set(hosts.filter((host) => store.statusOf(host, store.time.nowMs.value) === 'offline'));
  const critical = hosts.filter(
    (host) => !offline.has(host) && severityOf(host.value, thresholds) === 'critical',
  );
  const all = [...critical, ...offline];
  return (
    <ul class="critical-hosts" aria-label="Critical hosts">
      {all.length === 0 && <li class="muted">No critical values</li>}
      {all.slice(0, NAMED_MAX).map((host) => (
        <li key={host.id}>
          <HostLink hostId={host.id} frozen={frozen} />
          <b>{offline.has(host) ? 'offline' : formatValue(host.value, store.metric.unit)}</b>
        </li>
      ))}
      {all.length > NAMED_MAX && <li class="muted">and {all.length - NAMED_MAX} more</li>}
    </ul>
  );
}
