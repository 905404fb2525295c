/** The references between documents, and the faults for a reference that would dangle. */
import { Fault } from '@ringwatch/kernel';
import { MAIN_STORAGE_KEY, type Family } from '../families.ts';
import type { Namespace } from '../namespace.ts';
import { RINGWATCH } from '../ringwatch-namespace.ts';
import { abbreviateList } from '../source-status.ts';

const TARGETS = {
  'storage-clusters': { noun: 'storage cluster', reason: 'storage_cluster_missing' },
  buckets: { noun: 'bucket', reason: 'bucket_missing' },
  'query-storages': { noun: 'query storage', reason: 'query_storage_missing' },
} as const;

/** The field of the documents of `family` that holds a key of `target`. */
export interface Reference {
  readonly family: Family;
  readonly field: string;
  readonly target: keyof typeof TARGETS;
  /** The effect of deleting a target that is in use. Without it, the deletion is refused. */
  readonly effect?: string;
}

export const QUERY_REFERENCE: Reference = {
  family: 'query-routes',
  field: 'storageID',
  target: 'query-storages',
};

const HISTORY_UNAVAILABLE = 'their sealed history will be unavailable';

const SETTINGS_REFERENCES: readonly Reference[] = [
  {
    family: 'routes',
    field: 'storageCluster',
    target: 'storage-clusters',
    effect: 'their reports will wait',
  },
  { family: 'routes', field: 'bucket', target: 'buckets', effect: HISTORY_UNAVAILABLE },
  { family: 'buckets', field: 'storageCluster', target: 'storage-clusters', effect: HISTORY_UNAVAILABLE },
];

/** Only ringwatch's documents refer to each other. */
export function referencesOf(namespace: Namespace): readonly Reference[] {
  return namespace === RINGWATCH ? [...SETTINGS_REFERENCES, QUERY_REFERENCE] : [];
}

/** The key of the document that a document requires. The main storage cluster needs no document. */
export function targetOf({ field, target }: Reference, text: string | undefined): string | undefined {
  if (text === undefined) return undefined;
  const key = (JSON.parse(text) as Record<string, string | undefined>)[field];
  return target === 'storage-clusters' && key === MAIN_STORAGE_KEY ? undefined : key;
}

export function targetMissing({ target }: Reference, key: string): Fault {
  const { noun, reason } = TARGETS[target];
  return new Fault('invalid_argument', `there is no ${noun} ${key}: write ${target}/${key} first`, {
    reason,
  });
}

export function storageInUse(key: string, routes: readonly string[]): Fault {
  const detail =
    `cannot delete query-storages/${key}: it is used by query-routes ${abbreviateList(routes)}; ` +
    'change or delete those routes first';
  return new Fault('failed_precondition', detail, { reason: 'query_storage_in_use' });
}
