/** The values that apply where a document omits a field, or does not exist. */
import {
  BUILT_IN_RULES,
  builtInRule,
  builtInRulesEvery,
  documentOf,
  ruleOf,
  type RuleDocument,
} from '@ringwatch/alerting';
import { SETTINGS_KEY, type BrokerSettings } from '@ringwatch/config-store';
import {
  DEFAULT_LAYOUT,
  HA_FAILOVER_MS,
  isFields,
  withDefaultSettings,
} from '@ringwatch/config-store/internal';
import { Failure, type ConfigApi, type DocumentId, type Status } from '@ringwatch/operator-client';
import { DEFAULT_HISTOGRAM_LIMITS, ROLLUP_RETENTION_MS } from '@ringwatch/samples';

/** The sources of defaults outside a document. The defaults of an unknown source are left out. */
export interface DefaultSources {
  /** Routes inherit the retentions of the settings. */
  readonly settings?: BrokerSettings | undefined;
  readonly broker?: Status['defaults'];
}

export const SETTINGS_ID: DocumentId = { family: 'brokers', key: SETTINGS_KEY };

/** Returns the value that applies without a stored document, or undefined if nothing applies. */
export function implicitDocument({ family, key }: DocumentId): object | undefined {
  if (family === SETTINGS_ID.family && key === SETTINGS_ID.key) return {};
  const rule = family === 'alert-rules' ? builtInRule(key) : undefined;
  if (rule === undefined) return undefined;
  // The interval of a built-in rule follows a flag of the brokers, so a copy must not fix it.
  const { intervalMs: _intervalMs, limit: _limit, ...fields } = rule;
  return documentOf(fields);
}

/** Reads the settings if one of the documents inherits from them, and the token permits it. */
export async function readInherited(api: ConfigApi, ids: readonly DocumentId[]): Promise<DefaultSources> {
  if (!ids.some(({ family }) => family === 'routes')) return {};
  try {
    const stored = await api.find(SETTINGS_ID);
    return { settings: stored?.value ?? {} };
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return {};
  }
}

/** Returns `value` with the default of each omitted field. A field without a default stays absent. */
export function withDefaults(id: DocumentId, value: unknown, sources: DefaultSources): unknown {
  return isFields(value) ? merge(defaultsOf(id, value, sources), value) : value;
}

function merge(defaults: unknown, value: unknown): unknown {
  if (!isFields(defaults) || !isFields(value)) return value === undefined ? defaults : value;
  const merged = Object.entries(defaults).map(([name, field]) => [name, merge(field, value[name])] as const);
  return { ...value, ...Object.fromEntries(merged.filter(([, field]) => field !== undefined)) };
}

function defaultsOf(
  { family, key }: DocumentId,
  value: Readonly<Record<string, unknown>>,
  { settings, broker }: DefaultSources,
): object {
  switch (family) {
    case 'brokers':
      return {
        ...withDefaultSettings({}),
        dropSeries: [],
        promoteResourceAttributes: [],
        rollupRetentionMs: ROLLUP_RETENTION_MS,
        histogramSchemaMax: DEFAULT_HISTOGRAM_LIMITS.schemaMax,
        histogramBucketsMax: DEFAULT_HISTOGRAM_LIMITS.bucketsMax,
        haPairs: value['haPairs'] === undefined ? undefined : { failoverMs: HA_FAILOVER_MS },
        nodeExporterAliases: broker?.nodeExporterAliases,
      };
    case 'routes': {
      const inherited = settings === undefined ? undefined : withDefaultSettings(settings);
      return {
        layout: DEFAULT_LAYOUT,
        priority: 0,
        codec: broker?.codec,
        rawRetentionMs: inherited?.rawRetentionMs,
        historyRetentionMs: inherited?.historyRetentionMs,
      };
    }
    case 'alert-rules':
      return ruleDefaults(key, value, broker);
    case 'storage-clusters':
      return { tls: false, reads: 'primary', usesStandby: false };
    case 'buckets':
      return value['kind'] === 's3' ? { addressing: 'path' } : {};
    default:
      return {};
  }
}

function ruleDefaults(
  key: string,
  { record }: Partial<RuleDocument>,
  broker: DefaultSources['broker'],
): object {
  const bare: RuleDocument = { expression: 'up', severity: 'info', ...(record !== undefined && { record }) };
  const common = { disabled: false, queryOffsetMs: 0 };
  const alerting = record === undefined ? { name: key, forMs: 0, keepFiringForMs: 0 } : {};
  if (broker === undefined)
    return { ...common, ...alerting, group: ruleOf(key, bare, { builtIn: BUILT_IN_RULES }).group };
  const { group, intervalMs, limit } = ruleOf(key, bare, {
    builtIn: builtInRulesEvery(broker.ruleIntervalMs),
    intervalMs: broker.ruleIntervalMs,
    limit: broker.ruleAlertsMax,
  });
  return { ...common, ...alerting, group, intervalMs, limit };
}
