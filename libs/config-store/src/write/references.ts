/** The references from routes to storages, and the faults for a reference that would dangle. */
import { Fault } from '@ringwatch/kernel';
import { MAIN_STORAGE_KEY, valueOf, type Family } from '../families.ts';
import { abbreviateList } from '../source-status.ts';

/** The family that the routes of a family refer to, and the field that holds the key. */
export const REFERENCES = {
  routes: { target: 'storage-clusters', field: 'storageCluster' },
  'query-routes': { target: 'query-storages', field: 'storageID' },
} as const;
export type RouteFamily = keyof typeof REFERENCES;

/** The key of the document that a route requires. The main storage cluster needs no document. */
export function targetOf(family: Family, text: string | undefined): string | undefined {
  if (text === undefined) return undefined;
  if (family === 'query-routes') return valueOf(family, text).storageID;
  const cluster = family === 'routes' ? valueOf(family, text).storageCluster : undefined;
  return cluster === MAIN_STORAGE_KEY ? undefined : cluster;
}

export function targetMissing(family: RouteFamily, key: string): Fault {
  const [noun, reason] =
    family === 'routes'
      ? ['storage cluster', 'storage_cluster_missing']
      : ['query storage', 'query_storage_missing'];
  const detail = `there is no ${noun} ${key}: write ${REFERENCES[family].target}/${key} first`;
  return new Fault('invalid_argument', detail, { reason });
}

export function storageInUse(key: string, routes: readonly string[]): Fault {
  const detail =
    `cannot delete query-storages/${key}: it is used by query-routes ${abbreviateList(routes)}; ` +
    'change or delete those routes first';
  return new Fault('failed_precondition', detail, { reason: 'query_storage_in_use' });
}
