import type { ForeignSource } from './data-sources.ts';
import type { Option } from './option.ts';

/** The parts of a dashboard that its panels and links refer to. */
export interface Context {
  readonly foreignSource: ForeignSource;
  /** The converted variables and the macros. */
  readonly variables: ReadonlySet<string>;
  /** The type in Grafana of every variable, converted or not. */
  readonly variableTypes: ReadonlyMap<unknown, unknown>;
  /** Copies of the panels, so that reading one leaves no mark on the original. */
  readonly panelsById: ReadonlyMap<unknown, Option>;
  /** The name of an ad hoc variable that has filters, which Grafana adds to every query. */
  readonly adHocFilter: string | undefined;
}
