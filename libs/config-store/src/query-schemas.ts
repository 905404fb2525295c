/** The schemas of `query-storages` and `query-routes`, the families that other services read. */
import { stripBrackets } from '@ringwatch/kernel';
import { z } from 'zod';

const PORT_MAX = 65_535;
const TAGS_MAX = 64;
const DEFAULT_PORTS: Readonly<Record<string, number>> = { http: 80, https: 443 };
/** Has no place for user information, a query or a fragment, each of which could hold a password. */
const ADDRESS = /^(?:([a-z][a-z0-9+]*):\/\/)?(\w[\w.-]*|\[[0-9A-Fa-f:.]+\])(?::(\d{1,5}))?(\/[\w.~:/-]*)?$/;

/** A file name without a separator or a leading dot, so it cannot leave the credentials directory. */
export const credentialsName = z
  .string()
  .regex(
    /^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$/,
    'expected a file name of 1 to 128 letters, digits, dots, dashes and underscores, ' +
      'starting with a letter or digit',
  )
  .describe('The name of a file in the credentials directory');

/** The endpoint of a query storage. An IPv6 host has no brackets. */
export interface StorageEndpoint {
  /** Undefined for an address of the form `host:port`. */
  readonly scheme: string | undefined;
  readonly host: string;
  readonly port: number;
}

/** Parses the `address` of a query storage. Returns undefined if it is invalid. */
export function parseStorageAddress(address: string): StorageEndpoint | undefined {
  const [, scheme, host, digits, path] = ADDRESS.exec(address) ?? [];
  if (host === undefined || (scheme === undefined && path !== undefined)) return undefined;
  const port = Number(digits ?? DEFAULT_PORTS[scheme ?? '']);
  if (!(port >= 1 && port <= PORT_MAX) || !URL.canParse(`http://${host}`)) return undefined;
  return { scheme, host: stripBrackets(host), port };
}

const text = z.string().regex(/^\P{Cc}{0,256}$/u, 'expected at most 256 characters on one line');

export const queryStorage = z
  .strictObject({
    type: z
      .string()
      .regex(/^[A-Za-z][\w-]{0,63}$/, 'expected 1 to 64 letters, digits, dashes and underscores')
      .describe('The kind of storage: influxdb, victoria_metrics, elasticsearch, …'),
    address: z
      .string()
      .max(512)
      .refine(
        (address) => parseStorageAddress(address) !== undefined,
        'expected host:port or a URL without a user name, password or query; use "credentials" for those',
      )
      .describe('host:port, or a URL without a user name, password, query or fragment'),
    credentials: credentialsName.optional(),
  })
  .meta({ examples: [{ type: 'influxdb', address: 'http://10.0.0.5:8086' }] });

export const queryRoute = z
  .strictObject({
    storageID: z
      .string()
      .regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$/, 'expected the key of a document of query-storages')
      .describe('The key of a document of query-storages'),
    db: text.min(1).describe('The database'),
    measurement: text.optional().describe('The measurement in the database'),
    vm_rt: text.optional().describe('The result table in VictoriaMetrics'),
    clusterName: text.optional().describe('The cluster behind an InfluxDB proxy'),
    tagsKey: z.array(text.min(1)).max(TAGS_MAX).optional().describe('The tags that partition the table'),
  })
  .meta({ examples: [{ storageID: 'example', db: 'system', measurement: 'cpu_summary' }] });
