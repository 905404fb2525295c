import type { ChartSubject } from './chart-subjects.ts';

/** The queries travel in a URL, and proxies commonly accept 8 KiB. */
const ENCODED_CHARS_MAX = 6_000;
/** A ranking has at most 100 selectors, and a query often has several. */
const QUERIES_MAX = 25;

/** Combines the charts of a page. The result does not depend on the order in which they have loaded. */
export function joinSubjects(subjects: readonly ChartSubject[]): ChartSubject {
  const charted = subjects.filter(({ queries }) => queries.length > 0);
  const distinct = [...new Set(charted.flatMap(({ queries }) => queries))].sort();
  const queries = distinct.sort((a, b) => a.length - b.length).slice(0, QUERIES_MAX);
  while (queries.length > 1 && encodeURIComponent(queries.join()).length > ENCODED_CHARS_MAX) queries.pop();
  const haveHosts = charted.every(({ hosts }) => hosts.length > 0);
  return { queries, hosts: haveHosts ? [...new Set(charted.flatMap(({ hosts }) => hosts))].sort() : [] };
}
