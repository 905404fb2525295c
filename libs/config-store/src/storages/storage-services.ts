/** Maps storage documents to Consul services and to the endpoints that are probed for them. */
import type { ServiceDefinition } from '@ringwatch/consul-client';
import { hashOf } from '../canonical-json.ts';
import type { FamilyValue } from '../families.ts';
import { parseStorageAddress } from '../query-schemas.ts';
import type { DocumentReader } from './followed-documents.ts';
import type { Endpoint } from './probe.ts';

export const STORAGE_FAMILIES = ['storage-clusters', 'query-storages'] as const;
export type StorageFamily = (typeof STORAGE_FAMILIES)[number];

/** The metadata fields that name a service's document. They also mark the service as ours. */
export const FAMILY_META = 'ringwatch_family';
export const KEY_META = 'ringwatch_key';
/** Storages stay healthy for this long without config-sync, which covers its restart. */
export const CHECK_TTL_MS = 30_000;
/** Removes the services that were left at another agent after a failover. */
const DEREGISTER_AFTER_MS = 3_600_000;
const DNS_LABEL = /^[a-z0-9-]{0,62}[a-z0-9]$/;
const ALIAS_STEM_CHARS = 54;
const HEALTH_PATHS = new Map([
  ['influxdb', '/ping'],
  ['victoria_metrics', '/health'],
  ['prometheus', '/-/healthy'],
]);

export interface StorageService {
  /** The ID covers the whole definition, so a changed address is a different service. */
  readonly definition: ServiceDefinition & { readonly id: string };
  readonly endpoint: Endpoint;
}

/**
 * Returns the service name of a storage for Consul DNS. It is `storage-{key}` if that is a lower-case DNS
 * label. Otherwise it is an alias with a hash of the key, which is registered in addition.
 */
export function storageDnsLabel(key: string): string {
  const name = `storage-${key}`;
  if (DNS_LABEL.test(name)) return name;
  const stem = name.toLowerCase().replaceAll(/[^a-z0-9]/g, '-');
  return `${stem.slice(0, ALIAS_STEM_CHARS)}-${hashOf(key).slice(0, 8)}`;
}

/** Returns the services of all storage documents, and the IDs of documents with an unusable address. */
export function storageServices(reader: DocumentReader): {
  readonly services: readonly StorageService[];
  readonly invalid: readonly string[];
} {
  const invalid: string[] = [];
  const documents = STORAGE_FAMILIES.flatMap((family) => reader.list(family));
  const services = documents.flatMap(({ family, key, value }) => {
    if (value === undefined) return [];
    const type = 'type' in value ? value.type : 'redis';
    return addressesOf(value).flatMap((address) => {
      const endpoint = endpointOf(address, type);
      if (endpoint === undefined) invalid.push(`${family}/${key}`);
      return endpoint === undefined ? [] : servicesOf(family, key, type, endpoint);
    });
  });
  return { services, invalid };
}

function addressesOf(value: FamilyValue<StorageFamily>): readonly string[] {
  if ('address' in value) return [value.address];
  const { addresses, tls } = (value.usesStandby === true && value.standby) || value;
  return addresses.map((address) => `${tls === true ? 'rediss' : 'redis'}://${address}`);
}

function endpointOf(address: string, type: string): Endpoint | undefined {
  const parsed = parseStorageAddress(address);
  if (parsed === undefined) return undefined;
  const { scheme = type === 'redis' ? 'redis' : 'tcp', host, port } = parsed;
  const base = /:\/\/[^/]+(.*?)\/*$/.exec(address)?.[1] ?? '';
  return { scheme, host, port, path: base + (HEALTH_PATHS.get(type) ?? '/') };
}

function servicesOf(family: StorageFamily, key: string, type: string, endpoint: Endpoint): StorageService[] {
  const { host: address, port, scheme } = endpoint;
  return Array.from(new Set([`storage-${key}`, storageDnsLabel(key)]), (name) => {
    const meta = { [FAMILY_META]: family, [KEY_META]: key, type, scheme };
    const fields = { name, address, port, tags: [family], meta };
    const id = `${name}-${hashOf(JSON.stringify(fields)).slice(0, 12)}`;
    const checks = [{ kind: 'ttl', ttlMs: CHECK_TTL_MS }] as const;
    return { definition: { ...fields, id, checks, deregisterAfterMs: DEREGISTER_AFTER_MS }, endpoint };
  });
}
