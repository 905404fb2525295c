import type { ComponentChildren, JSX } from 'preact';
import { AlertCount } from '../alerts/alert-marks.tsx';
import { live } from '../live/live-state.ts';
import { viewer } from '../live/viewer.ts';
import {
  ALERTS,
  CARDINALITY,
  CLUSTER,
  CONFIGURATION,
  DASHBOARDS,
  EXPLORE,
  FLEET,
  formatRoute,
  navigate,
  route,
  SYSTEM,
  TARGETS,
  TOP,
  type Route,
} from '../route.ts';
import { ConnectionPill } from './connection-pill.tsx';
import { followLink } from './host-link.tsx';
import { HostName } from './host-name.tsx';
import { RingMark } from './ring-mark.tsx';
import { openShortcuts } from './shortcuts-dialog.tsx';
import { SignOut } from './sign-out.tsx';
import { ThemeSwitch } from './theme-switch.tsx';
import { TransportSwitch } from './transport-switch.tsx';

/** The page header: navigation, connection status, and the transport and backends in use. */
export function Header(): JSX.Element {
  const here = route.value;
  const { client, rights } = viewer.value;
  return (
    <header class="top">
      <a
        class="brand"
        href={formatRoute(FLEET)}
        onClick={(event) => followLink(event, () => navigate(FLEET))}
      >
        <RingMark size={26} />
        <span>ringwatch</span>
      </a>
      <nav aria-label="Main" class="crumbs">
        <ViewLink to={FLEET} title="Fleet" />
        {here.page === 'host' && (
          <>
            <span aria-hidden="true">/</span>
            <span class="crumb" aria-current="page">
              <HostName hostId={here.hostId} />
            </span>
          </>
        )}
        <ViewLink to={TOP} title="Top" />
        <ViewLink to={EXPLORE} title="Explore" />
        <ViewLink to={DASHBOARDS} title="Dashboards" />
        <ViewLink to={ALERTS} title="Alerts">
          <AlertCount />
        </ViewLink>
        <ViewLink to={TARGETS} title="Targets" isOptional />
        <ViewLink to={CARDINALITY} title="Series" isOptional />
        {rights.includes('read:*') && <ViewLink to={SYSTEM} title="System" />}
        {rights.includes('read:*') && <ViewLink to={CLUSTER} title="Brokers" />}
        {rights.includes('configure') && <ViewLink to={CONFIGURATION} title="Config" />}
      </nav>
      <Backends />
      <ConnectionPill />
      <TransportSwitch />
      <ThemeSwitch />
      {client?.hasSession && <SignOut name={client.name} />}
      <button type="button" class="icon-button" aria-label="Keyboard shortcuts" onClick={openShortcuts}>
        ?
      </button>
    </header>
  );
}

interface ViewLinkProps {
  readonly to: Route;
  readonly title: string;
  /** If true, a narrow header omits the link. */
  readonly isOptional?: boolean;
  readonly children?: ComponentChildren;
}

function ViewLink({ to, title, isOptional, children }: ViewLinkProps): JSX.Element {
  return (
    <a
      class={isOptional ? 'optional' : undefined}
      href={formatRoute(to)}
      aria-current={route.value.page === to.page ? 'page' : undefined}
      onClick={(event) => followLink(event, () => navigate(to))}
    >
      {title}
      {children}
    </a>
  );
}

const BACKENDS_ID = 'backends';

/** Lists the backends, such as `store embedded`. On a narrow screen they are behind a button. */
function Backends(): JSX.Element | null {
  const backends = Object.entries(live.state.value.backends);
  if (backends.length === 0) return null;
  return (
    <>
      <button
        type="button"
        class="icon-button backends-button"
        aria-label="Back ends in use"
        popovertarget={BACKENDS_ID}
      >
        i
      </button>
      <ul id={BACKENDS_ID} class="backends" popover="auto" aria-label="Back ends in use">
        {backends.map(([part, backend]) => (
          <li key={part}>
            <span class="muted">{part}</span> {backend}
          </li>
        ))}
      </ul>
    </>
  );
}
