/**
 * Narrows a scan without sending it a regular expression: the query thread tests the label values that are
 * cheap to find, and the scan skips the rejected values. A value that is not found only costs time.
 */
import type { Matcher } from '@ringwatch/promql';
import { unionOf } from '../../model/selector-hosts.ts';
import { IndexListing } from '../head/index-listing.ts';
import { ReadPlan } from '../head/read-plan.ts';
import type { QueryContext } from '../query-context.ts';
import { LabelScan } from './label-scan.ts';
import type { RegexMatchers } from './regex-matchers.ts';

/** The matchers for the scans of a plan. They accept at least the series that its selector matches. */
export async function scanMatchersOf(
  context: QueryContext,
  { request, targets }: ReadPlan,
  regexes: RegexMatchers,
): Promise<readonly Matcher[]> {
  const { names, plain } = regexes;
  if (names.length === 0) return plain;
  const known = new Map(names.map((name) => [name, new Set([''])]));
  const hostIds = unionOf(targets.map((target) => target.hostIds));
  const needs = plain.length === 0 ? 'postings' : 'labels';
  const listing = await ReadPlan.of(context, { ...request, matchers: plain, hostIds, needs });
  const index = new IndexListing(listing, context.head?.nowMs ?? 0);
  for (const [name, values] of known) await context.run(index.values(name, values));
  const active = { ...listing.request, startMs: 0, endMs: Infinity };
  for (const target of listing.targets)
    await new LabelScan(context, active, target).forEachDistinct('latest', (labels) => {
      for (const [name, values] of known) values.add(labels[name] ?? '');
    });
  return [...plain, ...(await regexes.exclusions(known))];
}
