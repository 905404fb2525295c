import type { JSX } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { AlertCount } from '../alerts/alert-marks.tsx';
import { useSize } from '../fleet/use-size.ts';
import { live } from '../live/live-state.ts';
import { isSignedOut } from '../live/rest.ts';
import { viewer } from '../live/viewer.ts';
import { ADD, ALERTS, DASHBOARDS, EXPLORE, FLEET, formatRoute, navigate, route, TOP } from '../route.ts';
import { ConnectionPill } from './connection-pill.tsx';
import { followLink } from './host-link.tsx';
import { HostName } from './host-name.tsx';
import { lazyPart } from './lazy-view.tsx';
import { RingMark } from './ring-mark.tsx';
import { openShortcuts } from './shortcuts-dialog.tsx';
import { SignOut } from './sign-out.tsx';
import { StatusMenu } from './status-menu.tsx';
import { ThemeSwitch } from './theme-switch.tsx';
import { TimeZoneSwitch } from './time-zone-switch.tsx';
import { TransportSwitch } from './transport-switch.tsx';
import { ViewLink } from './view-link.tsx';

const WarningLink = lazyPart(async () => (await import('./warning-link.tsx')).WarningLink);

/** The page header: navigation, connection status, and the transport and backends in use. */
export function Header(): JSX.Element {
  const here = route.value;
  const { client, rights } = viewer.value;
  // The rights are empty until the gateway has responded.
  const isOtherLocalUser = client === null && rights.length > 0 && !rights.includes('operate');
  const [element, { height }] = useSize<HTMLElement>();
  // The time control sticks below the header, which wraps on narrow screens.
  useLayoutEffect(() => document.documentElement.style.setProperty('--top', `${height + 1}px`), [height]);
  return (
    <header ref={element} class="top">
      <a
        class="brand"
        href={formatRoute(FLEET)}
        onClick={(event) => followLink(event, () => navigate(FLEET))}
      >
        <RingMark size={26} />
        <span>ringwatch</span>
      </a>
      <nav aria-label="Main" class="crumbs">
        <ViewLink to={FLEET}>Fleet</ViewLink>
        {here.page === 'host' && (
          <>
            <span aria-hidden="true">/</span>
            <span class="crumb" aria-current="page">
              <HostName hostId={here.hostId} />
            </span>
          </>
        )}
        <ViewLink to={TOP}>Top</ViewLink>
        <ViewLink to={EXPLORE}>Explore</ViewLink>
        <ViewLink to={DASHBOARDS}>Dashboards</ViewLink>
        <ViewLink to={ALERTS}>
          Alerts
          <AlertCount />
        </ViewLink>
        <ViewLink to={ADD}>Add</ViewLink>
        <StatusMenu />
      </nav>
      <Backends />
      <WarningLink />
      <ConnectionPill />
      <TransportSwitch />
      <TimeZoneSwitch />
      <ThemeSwitch />
      {client?.hasSession && <SignOut name={client.name} />}
      {isOtherLocalUser && (
        <button type="button" class="button" title="Sign in to make changes" onClick={openSignIn}>
          Sign in
        </button>
      )}
      <button
        type="button"
        class="icon-button shortcuts-button"
        aria-label="Keyboard shortcuts"
        onClick={openShortcuts}
      >
        ?
      </button>
    </header>
  );
}

function openSignIn(): void {
  isSignedOut.value = true;
}

const BACKENDS_ID = 'backends';

/** Lists the backends, such as `store embedded`, behind a button, because few viewers need them. */
function Backends(): JSX.Element | null {
  const backends = Object.entries(live.state.value.backends);
  if (backends.length === 0) return null;
  return (
    <>
      <button type="button" class="icon-button" aria-label="Back ends in use" popovertarget={BACKENDS_ID}>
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
