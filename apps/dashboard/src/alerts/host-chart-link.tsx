import type { JSX } from 'preact';
import type { Labels } from '../chart/prometheus-api.ts';
import { formatRoute, navigate, parseRoute, type TimeSpan } from '../route.ts';
import { followLink } from '../shell/host-link.tsx';
import { CHART_URL, splitHostChartUrl } from './annotation-links.ts';

export interface HostChartLinkProps {
  readonly annotations: Labels;
  /** The displayed range, or undefined for live data. */
  readonly frozen: TimeSpan | undefined;
}

/** Opens the page of an alert's host at the chart that the alert names. */
export function HostChartLink({ annotations, frozen }: HostChartLinkProps): JSX.Element | null {
  const url = splitHostChartUrl(annotations[CHART_URL] ?? '');
  if (url === undefined) return null;
  const to = { ...parseRoute(url.path, url.search), frozen };
  return (
    <a class="button" href={formatRoute(to)} onClick={(event) => followLink(event, () => navigate(to))}>
      Show on host
    </a>
  );
}
