/** Replaces the URL `/d/UID/SLUG` with that of the imported dashboard, and keeps its parameters. */
import { findByGrafanaPath } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { usePolled } from '../../chart/use-polled.ts';
import { withBase } from '../../live/base-path.ts';
import { readAddress } from '../../route.ts';
import { shownText } from '../../shell/shown-name.ts';
import { Waiting } from '../../shell/waiting.tsx';
import { listDashboards } from '../dashboards-api.ts';
import { OpenFailure } from '../open-failure.tsx';
import { convertGrafanaTimes } from './link-target.ts';

export function GrafanaRedirect({ path }: { readonly path: string }): JSX.Element {
  const { value: listing, problem, loading } = usePolled('', listDashboards, undefined);
  const key = findByGrafanaPath(listing?.dashboards ?? [], path)?.key;
  useLayoutEffect(() => {
    if (key === undefined) return;
    const url = new URL(withBase(`/dashboards/${encodeURIComponent(key)}`), location.origin);
    url.search = convertGrafanaTimes(location.search);
    history.replaceState(null, '', url);
    readAddress();
  }, [key]);
  if (loading || key !== undefined) return <Waiting what="the dashboard" />;
  const [uid = ''] = path.split('/');
  const missing = `No dashboard has the uid “${shownText(uid)}”. Import that dashboard from Grafana.`;
  return <OpenFailure error={problem ?? new Error(missing)} />;
}
