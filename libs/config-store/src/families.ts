/**
 * ringwatch's families of documents and their schemas. The schemas are strict: an unknown field is a
 * mistake, so it is rejected rather than ignored.
 */
import { readAccess } from '@ringwatch/access';
import { parseDuration, toFault } from '@ringwatch/kernel';
import { DIGITS_MAX, LIMITS_CEILING, type Limits } from '@ringwatch/metrics';
import { z } from 'zod';
import { bucket } from './bucket-schema.ts';
import { dashboardOutline } from './dashboards/dashboard-outline.ts';
import { DOCUMENT_KEY } from './namespace.ts';
import { credentialsName, queryRoute, queryStorage } from './query-schemas.ts';
import { alertRule, plainLabels } from './rule-schema.ts';

const SECOND_MS = 1_000;
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const ROLLUP_RETENTION_MAX_MS = 400 * DAY_MS;
const COUNT_MAX = 1_000_000;

const PORT_MAX = 65_535;

const EXAMPLE_HASH = '9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab';
/** Replaces `DOCUMENTS_MAX` in the query families. */
export const QUERY_DOCUMENTS_MAX = 10_000;
/** Replaces `DOCUMENTS_MAX` for rules: 10,000 rules can all be replaced within a day. */
export const RULE_DOCUMENTS_MAX = 20_000;

const durationMs = (maxMs: number): z.ZodNumber => z.number().int().min(SECOND_MS).max(maxMs);
const name = z.string().regex(DOCUMENT_KEY);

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
  seriesPerHostMax: limit('seriesPerHostMax'),
  seriesPerPartitionMax: limit('seriesPerPartitionMax'),
} satisfies Record<keyof Limits, z.ZodNumber>);

const externalLabel = z.string().regex(/^(?!__name__$)[a-zA-Z_]\w{0,99}$/, 'expected a label name');
/** These labels assign a series to its host, so they cannot be removed. */
const HOST_LABELS = ['host_name', 'instance', 'host', 'job'];

/** The default of `haPairs.failoverMs`. */
export const HA_FAILOVER_MS = 30_000;
export const HISTORY_RETENTION_MAX_MS = 365 * DAY_MS;

const haPairs = z
  .strictObject({
    clusterLabel: externalLabel.describe('The external label that names a pair'),
    replicaLabel: externalLabel.describe('The external label that differs within a pair; it is not stored'),
    failoverMs: z
      .number()
      .int()
      .min(10_000)
      .max(HOUR_MS)
      .optional()
      .meta({
        description: 'Silence after which the other replica is accepted, milliseconds',
        defaultText: String(HA_FAILOVER_MS),
      }),
  })
  .refine(({ clusterLabel, replicaLabel }) => ![clusterLabel, ...HOST_LABELS].includes(replicaLabel), {
    path: ['replicaLabel'],
    error: `must differ from clusterLabel, ${HOST_LABELS.join(', ')}`,
  });

const attributeName = z
  .string()
  .max(256)
  .regex(/^[^\s,](?:[^,]*[^\s,])?$/, 'must be one attribute name, without commas or surrounding spaces');

/**
 * The settings of brokers and gateways, under the key `settings`. An absent field takes its default. Exported
 * for the configuration reference.
 */
export const brokerSettings = z
  .strictObject({
    rawRetentionMs: durationMs(DAY_MS).optional().describe('Lifetime of raw reports in Redis, milliseconds'),
    historyRetentionMs: durationMs(HISTORY_RETENTION_MAX_MS)
      .optional()
      .describe('Lifetime of packed history, milliseconds'),
    rollupRetentionMs: durationMs(ROLLUP_RETENTION_MAX_MS).optional().meta({
      description:
        'Lifetime of hourly rollups, milliseconds; at least the longest historyRetentionMs applies',
      defaultText: '400 days',
    }),
    intervalMs: z
      .number()
      .int()
      .min(100)
      .max(HOUR_MS)
      .optional()
      .describe(
        'Report interval announced to live clients, milliseconds; affects neither agents nor host status',
      ),
    nodeExporterAliases: z.boolean().optional().meta({
      description: "PromQL finds the agent's series under node exporter's names too",
      defaultText: 'true in a new cluster, false in an upgraded one',
    }),
    haPairs: haPairs.optional().meta({
      description: 'remote_write accepts one replica of each Prometheus HA pair',
      defaultText: 'off',
    }),
    dropSeries: z.array(z.string().min(1).max(1_000)).max(100).optional().meta({
      description: 'Series selectors. Brokers discard the samples of matching series',
      defaultText: 'none',
    }),
    promoteResourceAttributes: z.array(attributeName).max(100).optional().meta({
      description: 'OTLP resource attributes that become labels of every series of their resource',
      defaultText: 'none',
    }),
    histogramSchemaMax: z.number().int().min(-4).max(8).optional().meta({
      description: 'The finest schema of a stored native histogram. Brokers merge the buckets of finer ones',
      defaultText: '3',
    }),
    histogramBucketsMax: z.number().int().min(4).max(2_048).optional().meta({
      description: 'The most buckets of a stored native histogram. Brokers lower the schema until it fits',
      defaultText: '160',
    }),
    limits: limits.partial().optional().describe('Overrides of the default ingest limits'),
  })
  .meta({ examples: [{ rawRetentionMs: 900_000, intervalMs: 1_000, limits: { metricsPerReportMax: 500 } }] });

const redisServers = {
  mode: z.enum(['standalone', 'sentinel', 'cluster']).describe('The Redis deployment mode'),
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
  masterName: name.optional().describe('The name of the primary in the Sentinel configuration'),
  tls: z.boolean().optional().describe('Connect with TLS'),
};
const NAMED = {
  message: 'masterName is required in mode sentinel, and not allowed in other modes',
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
      .describe('The prefix of every key'),
    credentials: credentialsName.optional(),
    reads: z
      .enum(['primary', 'replica', 'nearest'])
      .optional()
      .describe('The server that handles history range reads; a replica may lag by some seconds'),
    standby: z
      .strictObject(redisServers)
      .refine(isNamed, NAMED)
      .refine(isAlone, ONE_ADDRESS)
      .optional()
      .describe('Standby servers, which hold no data until they are used'),
    usesStandby: z
      .boolean()
      .optional()
      .describe('Send reports to the standby, starting with the whole retained log'),
  })
  .refine(isNamed, NAMED)
  .refine(isAlone, ONE_ADDRESS)
  .refine(({ standby, usesStandby }) => usesStandby !== true || standby !== undefined, {
    error: 'usesStandby requires a standby',
    path: ['usesStandby'],
  })
  .meta({
    description: 'masterName is required in mode sentinel, and not allowed in other modes',
    examples: [{ mode: 'sentinel', addresses: ['10.0.0.1:26379', '10.0.0.2:26379'], masterName: 'main' }],
  });

const route = z
  .strictObject({
    hosts: z.string().min(1).max(255).describe('Glob over host ids: web-*'),
    storageCluster: name.describe('Key of a document of storage-clusters'),
    bucket: name.optional().describe('Key of the document of buckets that stores its sealed history'),
    layout: z
      .enum(['raw', 'packed', 'raw+packed'])
      .optional()
      .describe('raw: a key per report; packed: ten-minute chunks; raw+packed (default): both'),
    codec: z.enum(['json', 'columns']).optional().describe('How reports are encoded'),
    digits: z
      .number()
      .int()
      .min(1)
      .max(DIGITS_MAX)
      .optional()
      .describe('Significant digits to which values are rounded; if absent, no rounding'),
    rawRetentionMs: durationMs(DAY_MS).optional().describe('Lifetime of its raw reports, milliseconds'),
    historyRetentionMs: durationMs(HISTORY_RETENTION_MAX_MS)
      .optional()
      .describe('Lifetime of its packed history, milliseconds'),
    priority: z
      .number()
      .int()
      .min(0)
      .max(COUNT_MAX)
      .optional()
      .describe('If several routes match, the highest priority wins'),
  })
  .meta({ examples: [{ hosts: 'web-*', storageCluster: 'main', layout: 'raw', priority: 10 }] });

const featureFlag = z
  .strictObject({
    enabled: z.boolean().describe('If false, the flag is off for every host'),
    percentage: z
      .number()
      .min(0)
      .max(100)
      .optional()
      .describe('The percentage of hosts for which an enabled flag is on'),
    labels: plainLabels.optional().describe('Only hosts with these labels'),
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
      .describe('Trusted issuers of signed tokens, by name'),
    limits: z
      .record(z.string(), z.record(z.string(), z.number()))
      .optional()
      .describe('Client limits, by role'),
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

export const SCHEMAS = {
  'storage-clusters': storageCluster,
  buckets: bucket,
  routes: route,
  brokers: brokerSettings,
  'alert-rules': alertRule,
  'feature-flags': featureFlag,
  access: accessRules,
  'query-storages': queryStorage,
  'query-routes': queryRoute,
  dashboards: dashboardOutline,
} as const;

/** The name of a document family. */
export type Family = keyof typeof SCHEMAS;

/** The value of a document of family `F`. */
export type FamilyValue<F extends Family> = z.infer<(typeof SCHEMAS)[F]>;

/** The settings of brokers and gateways: family `brokers`, key {@link SETTINGS_KEY}. */
export type BrokerSettings = FamilyValue<'brokers'>;

/** The address of a Redis deployment: family `storage-clusters`. */
export type StorageCluster = FamilyValue<'storage-clusters'>;

/** Shared storage for sealed history: family `buckets`. */
export type BucketDocument = FamilyValue<'buckets'>;

/** Maps hosts to a storage cluster: family `routes`. */
export type Route = FamilyValue<'routes'>;

/** The key of the storage cluster for reports that match no route. */
export const MAIN_STORAGE_KEY = 'main';

/** The one document of family `brokers`. */
export const SETTINGS_KEY = 'settings';

/** The one document of family `access`. */
export const ACCESS_KEY = 'rules';

/** The families that other services read. They are large, so a reader follows them only on request. */
export const QUERY_FAMILIES = ['query-storages', 'query-routes'] as const;
export type QueryFamily = (typeof QUERY_FAMILIES)[number];

export function isQueryFamily(family: string): family is QueryFamily {
  return QUERY_FAMILIES.some((one) => one === family);
}

/** Every family. A family comes after the families that it refers to. */
export const ALL_FAMILIES = Object.keys(SCHEMAS) as readonly Family[];

/** The families of ringwatch's own configuration, which a reader follows by default. */
export const FAMILIES: readonly Family[] = ALL_FAMILIES.filter(
  (family) => family !== 'dashboards' && !isQueryFamily(family),
);

/** The schema of the documents of `family`, with descriptions and examples, for API documents. */
export function familySchema(family: Family): z.ZodType {
  return SCHEMAS[family];
}

/** Returns the violations of the schema of `family`. */
export function schemaIssues(family: Family, value: unknown): readonly z.core.$ZodIssue[] {
  const current = omitRemovedFields(family, value);
  return SCHEMAS[family].safeParse(current, { error: describeIssue }).error?.issues ?? [];
}

/** Stored documents, histories and backups of 0.5.0 may have these settings. They have no effect. */
const REMOVED_SETTINGS = ['otlpCountFromStartTime', 'otlpKeepReplacedAttributes'];

export function omitRemovedFields(family: Family, value: unknown): unknown {
  if (family !== 'brokers' || typeof value !== 'object' || value === null) return value;
  if (!REMOVED_SETTINGS.some((field) => Object.hasOwn(value, field))) return value;
  return Object.fromEntries(Object.entries(value).filter(([field]) => !REMOVED_SETTINGS.includes(field)));
}

/** Returns undefined to keep Zod's message. */
function describeIssue(issue: z.core.$ZodRawIssue): string | undefined {
  const { input, path = [] } = issue;
  if (input === undefined) return 'required field is missing';
  const expectsNumber = issue.code === 'invalid_type' && issue.expected === 'number';
  if (!expectsNumber || !String(path.at(-1)).endsWith('Ms')) return undefined;
  // A valid duration reaches the schema only in a document that bypassed the writer.
  if (typeof input !== 'string' || parseDuration(input) !== undefined) return undefined;
  const given = JSON.stringify(input.slice(0, 32));
  return `expected a number of milliseconds or a duration such as "30d" or "1h30m", got ${given}`;
}

/** Formats the errors of several families as one message. */
export function familyFaults(faults: ReadonlyMap<string, string>): string {
  const families = new Map<string, string[]>();
  for (const [family, detail] of faults) families.set(detail, [...(families.get(detail) ?? []), family]);
  return [...families].map(([detail, names]) => `${names.join(', ')}: ${detail}`).join('; ');
}

/** Parses canonical JSON that has already been validated for `family`. */
export function valueOf<F extends Family>(_family: F, text: string): FamilyValue<F> {
  return JSON.parse(text) as FamilyValue<F>;
}
