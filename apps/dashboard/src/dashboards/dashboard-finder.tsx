/** The saved dashboards, with a search by words and tags. */
import { rankTags, searchDashboards, type ListedDashboard } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { formatRoute, navigate, type DashboardsRoute } from '../route.ts';
import { followLink } from '../shell/host-link.tsx';
import { shownText } from '../shell/shown-name.ts';
import { TextField } from './editing/form.tsx';
import { readRecentKeys } from './recent-dashboards.ts';
import { useViewOption, useViewText } from '../shell/use-view-option.ts';

/** A search for a less frequent tag brings up its button. */
const TAGS_MAX = 16;

interface FinderProps {
  readonly dashboards: readonly ListedDashboard[];
  readonly route: DashboardsRoute;
}

export function DashboardFinder({ dashboards, route }: FinderProps): JSX.Element {
  const [search, setSearch] = useViewText('search');
  const [tags, setTags] = useViewOption('tag');
  const found = searchDashboards(dashboards, { search, tags });
  const offered = [...new Set([...rankTags(found).slice(0, TAGS_MAX), ...tags])].filter(shownText);
  const isFiltered = search.trim() !== '' || tags.length > 0;
  const recent = readRecentKeys().flatMap((key) => dashboards.find((each) => each.key === key) ?? []);
  const showsRecent = !isFiltered && recent.length > 0 && recent.length < dashboards.length;
  const toggle = (tag: string): void =>
    setTags(tags.includes(tag) ? tags.filter((other) => other !== tag) : [...tags, tag]);
  return (
    <>
      <div class="toolbar">
        <TextField
          title="Find by title or tag"
          value={search}
          onChange={(text) => setSearch(text, 'replace')}
        />
        <div class="tag-filter" role="group" aria-label="Tags">
          {offered.toSorted().map((tag) => (
            <button
              key={tag}
              type="button"
              class="button"
              aria-pressed={tags.includes(tag)}
              onClick={() => toggle(tag)}
            >
              {shownText(tag)}
            </button>
          ))}
        </div>
      </div>
      {showsRecent && <Cards title="Recent" dashboards={recent} route={route} />}
      {found.length === 0 && <p class="muted">No dashboard matches.</p>}
      {found.length > 0 && <Cards title={isFiltered ? 'Matches' : 'All'} dashboards={found} route={route} />}
    </>
  );
}

function Cards({ title: heading, dashboards, route }: FinderProps & { readonly title: string }): JSX.Element {
  return (
    <>
      <h2>{heading}</h2>
      <ul class="dashboard-list" aria-label={heading}>
        {dashboards.map(({ key, title, tags }) => {
          const to = { ...route, key, options: undefined };
          const open = (): void => {
            navigate(to);
            scrollTo(0, 0);
          };
          return (
            <li key={key}>
              <a class="card" href={formatRoute(to)} onClick={(event) => followLink(event, open)}>
                <b>{shownText(title)}</b> <span class="muted">{shownText(tags.join(', '))}</span>
              </a>
            </li>
          );
        })}
      </ul>
    </>
  );
}
