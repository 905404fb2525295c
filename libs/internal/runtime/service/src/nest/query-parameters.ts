/**
 * Guards the query parameters of mutating requests. A parameter such as `dryRun` or `cas` restricts a
 * change, so ignoring it makes a change that the client did not ask for.
 */
import { Fault } from '@ringwatch/kernel';

/** The parameters of each mutating route that has any, by method and registered path: `PUT /hosts/:id`. */
export type QueryParameters = Readonly<Record<string, readonly string[]>>;

export interface MutatingRequest {
  /** Method and registered path. */
  readonly route: string;
  readonly names: readonly string[];
  /** True if the route changes the configuration or the cluster, or deletes data. */
  readonly isAdministrative: boolean;
}

/** Usual names of a dry run, in any case and with any separator. */
const DRY_RUN = /^(dry(.?run)?|validate(.?only)?|check(.?only)?|preview|simulate|no.?op|what.?if)(\[\])?$/i;
const NAME_CHARS_SHOWN = 40;

/**
 * An administrative route refuses every undeclared parameter. Other routes, such as ingest, refuse only a dry
 * run, because senders add parameters of their own to tag requests in proxy logs.
 */
export function queryRefusal(
  declared: QueryParameters,
  { route, names, isAdministrative }: MutatingRequest,
): Fault | undefined {
  const supported = declared[route] ?? [];
  const unknown = names.find((name) => !supported.includes(name) && (isAdministrative || DRY_RUN.test(name)));
  if (unknown === undefined) return undefined;
  const shown = JSON.stringify(unknown.slice(0, NAME_CHARS_SHOWN));
  const remedy = supported.length === 0 ? 'remove it' : `it supports ${supported.join(', ')}`;
  const detail = `${route} does not support the query parameter ${shown}, so nothing was changed; ${remedy}`;
  return new Fault('invalid_argument', detail, { reason: 'unknown_parameter' });
}
