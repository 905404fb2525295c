/** Brings the chart that the URL names into view. */
import { signal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { formatRoute, navigate, type HostRoute } from '../route.ts';
import { followLink } from '../shell/host-link.tsx';
import type { ChartTopic } from './chart-topics.ts';

/** The parts of the page have this long to load before a chart counts as missing. */
const MISSING_AFTER_MS = 3_000;
/** These events show that the viewer has taken over the scrolling. */
const VIEWER_EVENTS = ['wheel', 'pointerdown', 'keydown'];

/** Counts the followed links, because a link to the current topic changes no URL. */
const followedLinks = signal(0);

export interface TopicLinkProps {
  /** The target, with its `chart`. */
  readonly to: HostRoute;
  readonly class?: string;
  readonly children: ComponentChildren;
}

/** A link to a chart on the same page. */
export function TopicLink({ to, class: className, children }: TopicLinkProps): JSX.Element {
  const follow = (): void => {
    navigate(to);
    followedLinks.value++;
  };
  return (
    <a class={className} href={formatRoute(to)} onClick={(event) => followLink(event, follow)}>
      {children}
    </a>
  );
}

/** Scrolls to the first chart of a topic. It renders a note while the page has no such chart. */
export function LinkedChart({ topic }: { readonly topic: ChartTopic }): JSX.Element | null {
  const [isMissing, setMissing] = useState(false);
  useEffect(() => keepInView(topic, setMissing), [topic, followedLinks.value]);
  if (!isMissing) return null;
  return (
    <p class="note note-info" role="status">
      {topic === 'programs'
        ? 'The host has no data about programs in the time shown. Only the agent reports them.'
        : `The host has no data for the chart “${topic}” in the time shown.`}
    </p>
  );
}

/**
 * The parts of the page load in any order and move the chart, so it is followed until the viewer acts.
 * Returns a function that stops it.
 */
function keepInView(topic: ChartTopic, setMissing: (isMissing: boolean) => void): () => void {
  const stopped = new AbortController();
  const findChart = (): HTMLElement | null => document.querySelector(`main [data-topic="${topic}"]`);
  let isFollowing = true;
  const onLayout = (): void => {
    const chart = findChart();
    if (chart === null) return;
    setMissing(false);
    if (!isFollowing) return;
    reveal(chart);
    chart.focus({ preventScroll: true });
  };
  const release = (): void => {
    isFollowing = false;
  };
  for (const type of VIEWER_EVENTS)
    addEventListener(type, release, { passive: true, signal: stopped.signal });
  const observer = new ResizeObserver(onLayout);
  observer.observe(document.querySelector('main') ?? document.body);
  const timer = setTimeout(() => setMissing(findChart() === null), MISSING_AFTER_MS);
  setMissing(false);
  return () => {
    clearTimeout(timer);
    observer.disconnect();
    stopped.abort();
  };
}

/** Scrolls a chart to the top, unless it is in view. A first chart thus keeps the host's alerts in view. */
function reveal(chart: HTMLElement): void {
  const before = scrollY;
  chart.scrollIntoView({ block: 'nearest' });
  if (scrollY !== before) chart.scrollIntoView({ block: 'start' });
}
