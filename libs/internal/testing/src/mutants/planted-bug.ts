/**
 * A planted bug reintroduces a known mistake, from this project or another. It is a set of source edits, so
 * the product needs no test switches.
 */
import type { Edit } from '../../../../../tools/services/planted-bug.mjs';

export interface Expectation {
  /** The violation, failed scenario or crash that the bug causes. Any other failure fails the run. */
  readonly violation: RegExp;
  /** The seed at which the search starts, because it is known to find the bug. Default: 1. */
  readonly seed?: number;
}

export interface PlantedBug {
  /** The bug's number in its source list, or a short name. */
  readonly id: string;
  readonly title: string;
  /** The consequence of the bug, and where else it has occurred. */
  readonly why: string;
  readonly expected: Expectation;
  readonly edits: readonly Edit[];
}
