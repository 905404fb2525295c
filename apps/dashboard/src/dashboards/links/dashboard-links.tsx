/** Links between dashboards: the bar below a dashboard's title, and the panel that lists dashboards. */
import {
  interpolateText,
  searchDashboards,
  type ExpandedLink,
  type Link,
  type ListedDashboard,
  type Panel,
  type Scope,
  type TagLink,
} from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { usePolled } from '../../chart/use-polled.ts';
import { shownText } from '../../shell/shown-name.ts';
import { useBoard } from '../board-state.ts';
import { listDashboards } from '../dashboards-api.ts';
import { withPanelMacros } from '../panels/panel-data.ts';
import { PopoverButton } from '../popover.tsx';
import { ErrorNote } from '../use-action.tsx';
import { Anchor, LinkList, useLinks, type ExpandLinks } from './links.tsx';

const REFRESH_MS = 300_000;
/** More dashboards of one tag link become a menu. */
const INLINE_MAX = 4;
const DEFAULT_LIMIT = 100;

function linkToEach(
  dashboards: readonly ListedDashboard[],
  options: Omit<Link, 'url'>,
  expand: ExpandLinks,
): ExpandedLink[] {
  return dashboards.flatMap(({ key, title }) => {
    const links = expand([{ ...options, url: `/dashboards/${encodeURIComponent(key)}` }]);
    return links.map((link) => ({ ...link, title }));
  });
}

interface LinkBarProps {
  readonly links: readonly (Link | TagLink)[];
  /** The key of the open dashboard, which a tag link omits. */
  readonly ownKey: string | undefined;
}

export function LinkBar({ links, ownKey }: LinkBarProps): JSX.Element {
  const { scope, time } = useBoard();
  const expand = useLinks(withPanelMacros({}, scope, time));
  const hasTags = links.some((link) => 'tags' in link);
  const { value: listing } = usePolled(
    String(hasTags),
    async (signal) => (hasTags ? listDashboards(signal) : undefined),
    REFRESH_MS,
  );
  const others = listing?.dashboards.filter(({ key }) => key !== ownKey) ?? [];
  const items = links.map((link, index) => {
    const targets =
      'tags' in link ? linkToEach(searchDashboards(others, link), link, expand) : expand([link]);
    if (targets.length <= INLINE_MAX) return targets.map((target, at) => <Anchor key={at} link={target} />);
    const title = shownText(interpolateText(link.title ?? '', scope)) || 'Dashboards';
    return (
      <PopoverButton key={index} class="link-group" label={title} face={title}>
        {() => <LinkList links={targets} />}
      </PopoverButton>
    );
  });
  return (
    <nav class="link-bar" aria-label="Links of the dashboard">
      {items}
    </nav>
  );
}

export function DashboardsPanel({
  panel,
  scope,
}: {
  readonly panel: Panel;
  readonly scope: Scope;
}): JSX.Element {
  const { search = '', tags = [], limit = DEFAULT_LIMIT, ...options } = panel.dashboards ?? {};
  const expand = useLinks(scope);
  const { value: listing, problem } = usePolled('', listDashboards, REFRESH_MS);
  if (listing === undefined) return <ErrorNote error={problem} />;
  const found = searchDashboards(listing.dashboards, {
    search: interpolateText(search, scope),
    tags: tags.map((tag) => interpolateText(tag, scope)),
  });
  if (found.length === 0) return <p class="panel-empty">No dashboard matches</p>;
  return (
    <>
      <LinkList links={linkToEach(found.slice(0, limit), options, expand)} />
      {found.length > limit && <p class="muted">and {found.length - limit} more</p>}
    </>
  );
}
