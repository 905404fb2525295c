/**
 * The families of configuration documents and what each of their documents may be. A schema admits exactly
 * what the system obeys: an unknown field is a mistake of its author and is refused, not kept and ignored.
 */
import { readAccess } from '@ringwatch/access';
import { Fault, toFault } from '@ringwatch/kernel';
import { DIGITS_MAX, LIMITS_CEILING, type Limits } from '@ringwatch/metrics';
import { z } from 'zod';
import { canonicalJson } from './canonical-json.ts';

const SECOND_MS = 1_000;
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const COUNT_MAX = 1_000_000;
const TEXT_CHARS_MAX = 4_096;
const LABELS_MAX = 32;
const PORT_MAX = 65_535;

/** A document as canonical JSON, bytes (the control plane keeps a family below 256 KiB as a whole). */
export const DOCUMENT_BYTES_MAX = 64 * 1024;
/** The rules of some 2,000 tokens: what a value in Consul may have, and its envelope. */
const ACCESS_BYTES_MAX = 500 * 1024;
const EXAMPLE_HASH = '9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab';
/** Documents of one family, those deleted within the last 24 h included. */
export const DOCUMENTS_MAX = 1_000;

const durationMs = (maxMs: number): z.ZodNumber => z.number().int().min(SECOND_MS).max(maxMs);
const name = z.string().regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$/);
const labels = z
  .record(z.string().regex(/^[A-Za-z][A-Za-z0-9_]{0,127}$/), z.string().max(256))
  .refine((given) => Object.keys(given).length <= LABELS_MAX, `at most ${LABELS_MAX} labels`);

const limit = (name: keyof Limits, min = 1): z.ZodNumber =>
  z.number().int().min(min).max(LIMITS_CEILING[name]);

const limits = z.strictObject({
  hostIdBytesMax: limit('hostIdBytesMax'),
  metricsPerReportMax: limit('metricsPerReportMax'),
  seriesKeyBytesMax: limit('seriesKeyBytesMax'),
  labelsPerReportMax: limit('labelsPerReportMax'),
  labelBytesMax: limit('labelBytesMax'),
  reportsPerRequestMax: limit('reportsPerRequestMax'),
  requestBytesMax: limit('requestBytesMax'),
  inflatedBytesMax: limit('inflatedBytesMax'),
  jsonDepthMax: limit('jsonDepthMax'),
  pastMaxMs: limit('pastMaxMs', SECOND_MS),
  futureMaxMs: limit('futureMaxMs', SECOND_MS),
  newHostsPerHourMax: limit('newHostsPerHourMax'),
  newSchemasPerHostHourMax: limit('newSchemasPerHostHourMax'),
} satisfies Record<keyof Limits, z.ZodNumber>);

/**
 * What brokers and gateways obey, key `settings`. An absent field means the default. Exported for the
 * configuration reference.
 */
export const brokerSettings = z
  .strictObject({
    rawRetentionMs: durationMs(DAY_MS).optional().describe('Lifetime of raw reports in Redis, milliseconds'),
    historyRetentionMs: durationMs(365 * DAY_MS)
      .optional()
      .describe('Lifetime of packed history, milliseconds'),
    intervalMs: z
      .number()
      .int()
      .min(100)
      .max(HOUR_MS)
      .optional()
      .describe(
        'Report interval announced to live clients, milliseconds; affects neither agents nor host status',
      ),
    limits: limits.partial().optional().describe('Limits of ingest that differ from the defaults'),
  })
  .meta({ examples: [{ rawRetentionMs: 900_000, intervalMs: 1_000, limits: { metricsPerReportMax: 500 } }] });

const redisServers = {
  mode: z.enum(['standalone', 'sentinel', 'cluster']).describe('How its servers stand to each other'),
  addresses: z
    .array(
      z
        .string()
        .regex(/^[^\s/@]{1,255}:\d{1,5}$/)
        .refine((address) => Number(address.split(':').at(-1)) <= PORT_MAX, `a port is at most ${PORT_MAX}`),
    )
    .min(1)
    .max(64)
    .describe("host:port of the server, the sentinels, or some of the cluster's nodes"),
  masterName: name.optional().describe('The name that the sentinels know the primary by'),
  tls: z.boolean().optional().describe('Connect with TLS'),
};
const NAMED = {
  message: 'masterName belongs to mode sentinel, and only there',
  path: ['masterName'],
};
const ONE_ADDRESS = { message: 'a standalone server has one address', path: ['addresses'] };
const isAlone = ({
  mode,
  addresses,
}: {
  readonly mode: string;
  readonly addresses: readonly string[];
}): boolean => mode !== 'standalone' || addresses.length === 1;
const isNamed = (servers: { readonly mode: string; readonly masterName?: string | undefined }): boolean =>
  (servers.mode === 'sentinel') === (servers.masterName !== undefined);

const storageCluster = z
  .strictObject({
    ...redisServers,
    prefix: z
      .string()
      .regex(/^[A-Za-z0-9_.-]{1,64}$/)
      .optional()
      .describe('Put before every key'),
    reads: z
      .enum(['primary', 'replica', 'nearest'])
      .optional()
      .describe('Who answers for ranges of the history; what is not the primary may be some seconds behind'),
    standby: z
      .strictObject(redisServers)
      .refine(isNamed, NAMED)
      .refine(isAlone, ONE_ADDRESS)
      .optional()
      .describe('Other servers, which have nothing of ours until they are used'),
    usesStandby: z
      .boolean()
      .optional()
      .describe('Reports go to the standby; it gets all that the log has, at first'),
  })
  .refine(isNamed, NAMED)
  .refine(isAlone, ONE_ADDRESS)
  .refine(({ standby, usesStandby }) => usesStandby !== true || standby !== undefined, {
    message: 'there is no standby',
    path: ['usesStandby'],
  })
  .meta({
    description: 'masterName belongs to mode sentinel, and only there',
    examples: [{ mode: 'sentinel', addresses: ['10.0.0.1:26379', '10.0.0.2:26379'], masterName: 'main' }],
  });

const route = z
  .strictObject({
    hosts: z.string().min(1).max(255).describe('Glob over host ids: web-*'),
    storageCluster: name.describe('Key of a document of storage-clusters'),
    layout: z
      .enum(['raw', 'packed', 'raw+packed'])
      .optional()
      .describe('A key for each report, chunks of ten minutes, or both, which is the default'),
    codec: z.enum(['json', 'columns']).optional().describe('How reports are encoded'),
    digits: z
      .number()
      .int()
      .min(1)
      .max(DIGITS_MAX)
      .optional()
      .describe('Significant digits that values are rounded to; absent: all'),
    rawRetentionMs: durationMs(DAY_MS).optional().describe('Lifetime of its raw reports, milliseconds'),
    historyRetentionMs: durationMs(365 * DAY_MS)
      .optional()
      .describe('Lifetime of its packed history, milliseconds'),
    priority: z
      .number()
      .int()
      .min(0)
      .max(COUNT_MAX)
      .optional()
      .describe('Of several routes that match, the greatest wins'),
  })
  .meta({ examples: [{ hosts: 'web-*', storageCluster: 'main', layout: 'raw', priority: 10 }] });

const alertRule = z
  .strictObject({
    expression: z.string().min(1).max(TEXT_CHARS_MAX).describe('What must hold'),
    forMs: z
      .number()
      .int()
      .min(0)
      .max(DAY_MS)
      .optional()
      .describe('How long it must hold before the alert fires, milliseconds'),
    severity: z.enum(['info', 'warning', 'critical']).describe('How bad it is'),
    labels: labels.optional().describe('Added to the alert'),
    summary: z.string().max(TEXT_CHARS_MAX).optional().describe('For people'),
  })
  .meta({
    examples: [{ expression: 'load1 > 8', forMs: 60_000, severity: 'warning', labels: { team: 'web' } }],
  });

const featureFlag = z
  .strictObject({
    enabled: z.boolean().describe('Off means off for every host'),
    percentage: z
      .number()
      .min(0)
      .max(100)
      .optional()
      .describe('Share of hosts for which it is on while enabled, in percent'),
    labels: labels.optional().describe('Only hosts with these labels'),
  })
  .meta({ examples: [{ enabled: true, percentage: 12.5, labels: { rack: 'r7' } }] });

const accessRules = z
  .strictObject({
    version: z.literal(1),
    roles: z.record(z.string(), z.array(z.string())).describe('Rights by role'),
    tokens: z.record(z.string(), z.record(z.string(), z.unknown())).describe('Tokens by their ids'),
    issuers: z
      .record(z.string(), z.record(z.string(), z.unknown()))
      .optional()
      .describe('Whose signed tokens are taken, by name'),
    limits: z
      .record(z.string(), z.record(z.string(), z.number()))
      .optional()
      .describe('What clients may do at most, by role'),
  })
  .superRefine((rules, { addIssue }) => {
    try {
      readAccess(JSON.stringify(rules));
    } catch (error) {
      addIssue(toFault(error).detail);
    }
  })
  .meta({
    examples: [
      {
        version: 1,
        roles: { viewer: ['read'] },
        tokens: { '3f9a0c2e71d4': { name: 'grafana', role: 'viewer', hash: EXAMPLE_HASH } },
      },
    ],
  });

const SCHEMAS = {
  'storage-clusters': storageCluster,
  routes: route,
  brokers: brokerSettings,
  'alert-rules': alertRule,
  'feature-flags': featureFlag,
  access: accessRules,
} as const;

/** The families of the system. */
export type Family = keyof typeof SCHEMAS;

/** What a document of family `F` holds. */
export type FamilyValue<F extends Family> = z.infer<(typeof SCHEMAS)[F]>;

/** What brokers and gateways obey: family `brokers`, key {@link SETTINGS_KEY}. */
export type BrokerSettings = FamilyValue<'brokers'>;

/** Where a Redis is: family `storage-clusters`. */
export type StorageCluster = FamilyValue<'storage-clusters'>;

/** Which hosts go to which storage cluster: family `routes`. */
export type Route = FamilyValue<'routes'>;

/** The document of family `storage-clusters` that reports go to without a route. */
export const MAIN_STORAGE_KEY = 'main';

/** The one document of family `brokers`. */
export const SETTINGS_KEY = 'settings';

/** The one document of family `access`. */
export const ACCESS_KEY = 'rules';

export const FAMILIES = Object.keys(SCHEMAS) as readonly Family[];

/** Those that the fast copy has: who may do what is known to the authority alone. */
export const COPIED_FAMILIES: readonly Family[] = FAMILIES.filter((family) => family !== 'access');

/** The schema of the documents of `family`, with descriptions and examples, for API documents. */
export function familySchema(family: Family): z.ZodType {
  return SCHEMAS[family];
}

const ONLY_KEYS: ReadonlyMap<Family, string> = new Map([
  ['brokers', SETTINGS_KEY],
  ['access', ACCESS_KEY],
]);

/** `family` as one of ours. @throws {Fault} `not_found`, reason `family_unknown`. */
export function checkFamily(family: string): Family {
  const known = FAMILIES.find((one) => one === family);
  if (known !== undefined) return known;
  throw new Fault('not_found', `no family ${family.slice(0, 128)}`, { reason: 'family_unknown' });
}

/** @throws {Fault} `invalid_argument`, reason `document_key_invalid`. */
export function checkKey(family: Family, key: string): void {
  if (!name.safeParse(key).success) {
    const detail = 'a document key is 1 to 128 letters, digits, dots, dashes and underscores';
    throw new Fault('invalid_argument', detail, { reason: 'document_key_invalid' });
  }
  const only = ONLY_KEYS.get(family);
  if (only !== undefined && key !== only) {
    const detail = `the only document of ${family} is ${only}`;
    throw new Fault('invalid_argument', detail, { reason: 'document_key_invalid' });
  }
}

/**
 * `value` as a document of `family`, in canonical JSON.
 * @throws {Fault} `invalid_argument` that names every field that is wrong.
 */
export function checkValue(family: Family, value: unknown): string {
  const text = canonicalJson(value);
  const bytesMax = family === 'access' ? ACCESS_BYTES_MAX : DOCUMENT_BYTES_MAX;
  if (Buffer.byteLength(text) > bytesMax) {
    const detail = `a document of ${family} has at most ${bytesMax} bytes`;
    throw new Fault('invalid_argument', detail, { reason: 'document_too_large' });
  }
  const result = SCHEMAS[family].safeParse(value);
  if (result.success) return text;
  const issues = result.error.issues.slice(0, 10);
  const detail = issues.map(({ path, message }) => `${path.join('.') || 'document'}: ${message}`).join('; ');
  throw new Fault('invalid_argument', detail, { reason: 'document_invalid' });
}

/** What is wrong with which families, in words. */
export function familyFaults(faults: ReadonlyMap<Family, string>): string {
  const families = new Map<string, Family[]>();
  for (const [family, detail] of faults) families.set(detail, [...(families.get(detail) ?? []), family]);
  return [...families].map(([detail, names]) => `${names.join(', ')}: ${detail}`).join('; ');
}

/** The value of a canonical text that was checked for `family`. */
export function valueOf<F extends Family>(_family: F, text: string): FamilyValue<F> {
  return JSON.parse(text) as FamilyValue<F>;
}
