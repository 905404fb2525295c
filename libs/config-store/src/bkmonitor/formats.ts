/** The keys and values that bk-monitor's readers, such as unify-query, expect. */
import { Fault } from '@ringwatch/kernel';
import type { Credentials } from '@ringwatch/redis-client';
import type { FamilyValue } from '../families.ts';

/** The channel. A hash has the key `CHANNEL:NAME`, and its change is announced with the payload `NAME`. */
export const CHANNEL = 'bkmonitorv3:influxdb';
export const ROUTE_HASHES = ['influxdb_proxy', 'query_vm_router'] as const;
export type RouteHash = (typeof ROUTE_HASHES)[number];

const DEFAULT_MEASUREMENT = '.__default__';
const ROOT = /^\w[\w.-]*(\/\w[\w.-]*)*$/;
const ROOT_CHARS_MAX = 256;

/**
 * Validates bk-monitor's metadata path in Consul, and removes slashes at its ends.
 * @throws {Fault} `invalid_argument`.
 */
export function parseBkmonitorRoot(text: string): string {
  const root = text.length > ROOT_CHARS_MAX ? '' : text.replace(/^\/+|\/+$/g, '');
  if (ROOT.test(root) && root.split('/')[0] !== 'ringwatch') return root;
  const expected = `a Consul path of at most ${ROOT_CHARS_MAX} characters outside ringwatch/`;
  throw new Fault('invalid_argument', `expected ${expected}, such as bkmonitorv3/metadata`);
}

/** Returns the hash field of a table ID. bk-monitor has no field for an ID with more than two parts. */
export function fieldOf(tableId: string): string | undefined {
  const { length } = tableId.split('.');
  if (length > 2) return undefined;
  return length === 1 ? tableId + DEFAULT_MEASUREMENT : tableId;
}

/** Returns the table IDs that map to a field, in order of precedence. */
export function tableIdsOf(field: string): readonly string[] {
  return field.endsWith(DEFAULT_MEASUREMENT) ? [field, field.slice(0, -DEFAULT_MEASUREMENT.length)] : [field];
}

export function encodeRoute(hash: RouteHash, field: string, route: FamilyValue<'query-routes'>): string {
  const { storageID, clusterName = '', tagsKey = [], db, vm_rt = '', measurement = '' } = route;
  return JSON.stringify({
    storageID,
    clusterName,
    tagsKey,
    db,
    vm_rt,
    measurement,
    retention_policies: { autogen: { is_default: true, resolution: 0 } },
    ...(hash === 'query_vm_router' && { table_id: field, clusterName: '', tagsKey: [] }),
  });
}

export function encodeStorage(storage: FamilyValue<'query-storages'>, credentials?: Credentials): string {
  const { username = '', password = '' } = credentials ?? {};
  const address = storage.address.includes('://') ? storage.address : `http://${storage.address}`;
  return JSON.stringify({ address, username, password, type: storage.type });
}
