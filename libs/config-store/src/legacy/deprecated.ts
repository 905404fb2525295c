/** Previous names of renamed exports. */
import { SourceOfTruth } from '../source-of-truth.ts';
import type { ConfigCopy } from '../config-copy.ts';
import { describeSourceProblem, abbreviateList } from '../source-status.ts';
import { BOOTSTRAP_KEY } from '../document.ts';

/** @deprecated Use {@link SourceOfTruth}. */
export const Authority = SourceOfTruth;
/** @deprecated Use {@link SourceOfTruth}. */
export type Authority = SourceOfTruth;
/** @deprecated Use {@link ConfigCopy}. */
export type FastCopy = ConfigCopy;
/** @deprecated Use {@link describeSourceProblem}. */
export const troubleOf = describeSourceProblem;
/** @deprecated Use {@link abbreviateList}. */
export const someOf = abbreviateList;
/** @deprecated Use {@link BOOTSTRAP_KEY}. */
export const FOUNDING_KEY = BOOTSTRAP_KEY;
