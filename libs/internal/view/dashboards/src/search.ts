/** Finds dashboards in a listing. */
import { keyOfTitle } from './vocabulary.ts';

export interface ListedDashboard {
  readonly key: string;
  readonly title: string;
  readonly tags: readonly string[];
  readonly uid?: string | undefined;
}

export interface DashboardFilter {
  /** Each word must occur in the title, the key or a tag, in any case and order. */
  readonly search?: string | undefined;
  /** A dashboard must have all of these tags. */
  readonly tags?: readonly string[] | undefined;
}

/** Returns the matching dashboards, sorted by title. */
export function searchDashboards(
  all: readonly ListedDashboard[],
  filter: DashboardFilter,
): ListedDashboard[] {
  const { search = '', tags: required = [] } = filter;
  const words = search.toLowerCase().split(/\s+/);
  const found = all.filter(({ key, title, tags }) => {
    const text = [key, title, ...tags].join(' ').toLowerCase();
    return words.every((word) => text.includes(word)) && required.every((tag) => tags.includes(tag));
  });
  return found.sort((a, b) => a.title.localeCompare(b.title));
}

/** Returns the tags of some dashboards, the most frequent first. */
export function rankTags(dashboards: readonly ListedDashboard[]): string[] {
  const counts = new Map<string, number>();
  for (const tag of dashboards.flatMap(({ tags }) => tags)) counts.set(tag, (counts.get(tag) ?? 0) + 1);
  const ranked = [...counts].sort(([a, aCount], [b, bCount]) => bCount - aCount || a.localeCompare(b));
  return ranked.map(([tag]) => tag);
}

/** Resolves `UID/SLUG` of a Grafana URL. The slug finds a dashboard that was saved without its uid. */
export function findByGrafanaPath(
  all: readonly ListedDashboard[],
  path: string,
): ListedDashboard | undefined {
  const [wanted, slug] = path.split('/');
  return (
    all.find(({ uid }) => uid === wanted) ??
    all.find(({ uid, title }) => uid === undefined && keyOfTitle(title) === slug)
  );
}
