import type { JSX } from 'preact';
import { useEffect, useMemo } from 'preact/hooks';
import { SystemBanner } from './alerts/system-banner.tsx';
import { FleetView } from './fleet/fleet-view.tsx';
import { HostView } from './host/host-view.tsx';
import { live } from './live/live-state.ts';
import { isSignedOut } from './live/rest.ts';
import { refreshViewer } from './live/viewer.ts';
import { route, type Route } from './route.ts';
import { ConnectionBanner } from './shell/connection-banner.tsx';
import { Header } from './shell/header.tsx';
import { lazyPart, lazyView } from './shell/lazy-view.tsx';
import { ShortcutsDialog } from './shell/shortcuts-dialog.tsx';
import { shownName } from './shell/shown-name.ts';
import { hasUnsavedInput } from './shell/unsaved-input.ts';

const TopView = lazyView('Top', async () => (await import('./top/top-view.tsx')).TopView);
const ExploreView = lazyView('Explore', async () => (await import('./explore/explore-view.tsx')).ExploreView);
const ChangesView = lazyView('Changes', async () => (await import('./changes/changes-view.tsx')).ChangesView);
const DashboardsView = lazyView(
  'Dashboards',
  async () => (await import('./dashboards/dashboards-view.tsx')).DashboardsView,
);
const AlertHistoryView = lazyView(
  'Alert history',
  async () => (await import('./alerts/history-view.tsx')).AlertHistoryView,
);
const AlertsView = lazyView('Alerts', async () => (await import('./alerts/alerts-view.tsx')).AlertsView);
const ClusterView = lazyView('Brokers', async () => (await import('./cluster/cluster-view.tsx')).ClusterView);
const SystemView = lazyView('System', async () => (await import('./system/system-view.tsx')).SystemView);
const TargetsView = lazyView('Targets', async () => (await import('./targets/targets-view.tsx')).TargetsView);
const AddView = lazyView('Add', async () => (await import('./add/add-view.tsx')).AddView);
const LoadView = lazyView('Load', async () => (await import('./load/load-view.tsx')).LoadView);
const CardinalityView = lazyView(
  'Cardinality',
  async () => (await import('./samples/cardinality-view.tsx')).CardinalityView,
);
const ConfigurationView = lazyView(
  'Configuration',
  async () => (await import('./configuration/configuration-view.tsx')).ConfigurationView,
);
const SignIn = lazyPart(async () => (await import('./shell/sign-in.tsx')).SignIn);
const SignInDialog = lazyPart(async () => (await import('./shell/sign-in-dialog.tsx')).SignInDialog);

/** The root component: the header, the connection banner and the current view. */
export function App(): JSX.Element {
  const here = route.value;
  const { phase, quietSinceMs } = live.state.value;
  const title = titleOf(here);
  useEffect(() => void (document.title = title), [title]);
  // A failed or closed socket does not reveal whether the session expired, so check on each phase change.
  useEffect(refreshViewer, [phase]);
  const keepsPage = useMemo(() => isSignedOut.value && hasUnsavedInput(), [isSignedOut.value]);
  if (isSignedOut.value && !keepsPage) return <SignIn />;
  return (
    <div class="app" data-phase={quietSinceMs === undefined ? phase : 'reconnecting'}>
      <Header />
      <ConnectionBanner />
      {here.page !== 'alerts' && <SystemBanner />}
      <View route={here} />
      <ShortcutsDialog />
      {keepsPage && <SignInDialog />}
    </div>
  );
}

function View({ route: here }: { readonly route: Route }): JSX.Element {
  switch (here.page) {
    case 'fleet':
      return <FleetView route={here} />;
    case 'host':
      return <HostView key={here.hostId} route={here} />;
    case 'cluster':
      return <ClusterView />;
    case 'load':
      return <LoadView />;
    case 'cardinality':
      return <CardinalityView />;
    case 'targets':
      return <TargetsView route={here} />;
    case 'add':
      return <AddView route={here} />;
    case 'top':
      return <TopView route={here} />;
    case 'changes':
      return <ChangesView route={here} />;
    case 'explore':
      return <ExploreView route={here} />;
    case 'dashboards':
      return <DashboardsView route={here} />;
    case 'alerts':
      return here.isHistory ? <AlertHistoryView route={here} /> : <AlertsView route={here} />;
    case 'system':
      return <SystemView route={here} />;
    case 'configuration':
      return <ConfigurationView route={here} />;
  }
}

function titleOf(here: Route): string {
  switch (here.page) {
    case 'fleet':
      return 'ringwatch';
    case 'host':
      return `${shownName(here.hostId)} · ringwatch`;
    case 'cluster':
      return 'Brokers · ringwatch';
    case 'load':
      return 'Load · ringwatch';
    case 'cardinality':
      return 'Cardinality · ringwatch';
    case 'targets':
      return 'Targets · ringwatch';
    case 'add':
      return 'Add · ringwatch';
    case 'top':
      return 'Top hosts · ringwatch';
    case 'changes':
      return 'What changed? · ringwatch';
    case 'explore':
      return 'Explore · ringwatch';
    case 'dashboards':
      return `${shownName(here.key ?? here.job ?? 'Dashboards')} · ringwatch`;
    case 'alerts':
      return here.isHistory ? 'Alert history · ringwatch' : 'Alerts · ringwatch';
    case 'system':
      return 'System · ringwatch';
    case 'configuration':
      return 'Configuration · ringwatch';
  }
}
