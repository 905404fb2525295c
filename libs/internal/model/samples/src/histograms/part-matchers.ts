/** Keeps the label of parts out of users' selectors, which could otherwise read or delete single parts. */
import { Fault } from '@ringwatch/kernel';
import type { Matcher } from '@ringwatch/promql';
import { PART_LABEL } from './parts.ts';

export const PART_LABEL_PROBLEM =
  `cannot select by the label "${PART_LABEL}", which is reserved for the storage of native histograms; ` +
  'remove the matcher to select whole histograms';

export function hasPartMatcher(matchers: readonly Matcher[]): boolean {
  return matchers.some(({ name }) => name === PART_LABEL);
}

/** Returns `matchers`. @throws {Fault} `invalid_argument` if one of them names the label. */
export function refusePartMatchers(matchers: readonly Matcher[]): readonly Matcher[] {
  if (!hasPartMatcher(matchers)) return matchers;
  throw new Fault('invalid_argument', PART_LABEL_PROBLEM, { reason: 'query_invalid' });
}
