/** The checks of a changed value that go beyond its schema. Readers never apply them. */
import { checkNewDates, hasRoleList, readAccess } from '@ringwatch/access';
import { Fault, FEATURE_VERSIONS, toFault, type ClusterFeature } from '@ringwatch/kernel';
import { valueOf, type FamilyValue } from '../families.ts';
import { extendedFieldsOf, version8FieldsOf } from '../rule-schema.ts';
import type { Change } from './change.ts';

/** The checks of a write to `alert-rules` that go beyond the schema. Readers never apply them. */
export interface AlertRuleChecks {
  /** @throws {Fault} for an invalid expression or template. */
  check(rule: FamilyValue<'alert-rules'>): void;
  /**
   * Returns true if the cluster has version 7 or later. Also decides on `credentials` in `storage-clusters`.
   * @throws {Fault} if its version is unknown.
   */
  isFinalised(): Promise<boolean>;
  /** As `isFinalised`, for version 8. If absent, the fields of that version are refused. */
  hasRuleFiles?(): Promise<boolean>;
  /** As `isFinalised`, for version 9. If absent, the setting `dropSeries` is refused. */
  hasDropRules?(): Promise<boolean>;
  /** As `isFinalised`, for version 9. If absent, buckets are refused. */
  hasBuckets?(): Promise<boolean>;
  /** As `isFinalised`, for version 10. If absent, the setting `promoteResourceAttributes` is refused. */
  hasPromotedAttributes?(): Promise<boolean>;
  /** As `isFinalised`, for version 11. If absent, the setting `rollupRetentionMs` is refused. */
  hasRollupRetention?(): Promise<boolean>;
  /** As `isFinalised`, for version 11. If absent, the settings of histograms are refused. */
  hasHistograms?(): Promise<boolean>;
  /** As `isFinalised`, for version 11. If absent, the options of OTLP are refused. */
  hasOtlpOptions?(): Promise<boolean>;
  /** @throws {Fault} for an invalid series selector. */
  checkSelector?(selector: string): unknown;
}

/** The checks that the owner of a writer supplies. */
export interface WriteChecks {
  readonly alertRules?: AlertRuleChecks | undefined;
  readonly checkDashboard?: ((value: unknown) => unknown) | undefined;
}

/** @throws {Fault} `invalid_argument`; `failed_precondition`, reason `old_cluster_version`. */
export async function checkChange(
  { family, text, read }: Change,
  { alertRules: checks, checkDashboard }: WriteChecks,
  allowBroken: boolean,
): Promise<void> {
  if (text === undefined) return;
  if (family === 'dashboards') checkDashboard?.(valueOf(family, text));
  if (family === 'access') {
    const previous = read.document?.text;
    checkNewDates(readAccess(text), previous === undefined ? undefined : readAccess(previous));
    const isNewList = hasRoleList(text) && (previous === undefined || !hasRoleList(previous));
    if (isNewList) await requireFinalised('an issuer with a list of roles', checks);
  }
  if (family === 'alert-rules') {
    const rule = valueOf(family, text);
    if (!allowBroken) checks?.check(rule);
    const fields = extendedFieldsOf(rule);
    if (fields.length > 0) await requireFinalised(`a rule with ${fields.join(', ')}`, checks);
    const newest = version8FieldsOf(rule);
    if (newest.length > 0) await requireVersion8(`a rule with this value of ${newest.join(', ')}`, checks);
  }
  if (family === 'brokers') {
    const settings = valueOf(family, text);
    for (const name of ['nodeExporterAliases', 'haPairs'] as const)
      if (settings[name] !== undefined) await requireVersion8(`the setting ${name}`, checks);
    if (settings.dropSeries !== undefined) await checkDropRules(settings.dropSeries, checks);
    if (
      settings.promoteResourceAttributes !== undefined &&
      (await checks?.hasPromotedAttributes?.()) !== true
    )
      throw oldCluster('the setting promoteResourceAttributes', 'promotedAttributes');
    if (settings.rollupRetentionMs !== undefined && (await checks?.hasRollupRetention?.()) !== true)
      throw oldCluster('the setting rollupRetentionMs', 'rollupRetention');
    for (const name of ['histogramSchemaMax', 'histogramBucketsMax'] as const)
      if (settings[name] !== undefined && (await checks?.hasHistograms?.()) !== true)
        throw oldCluster(`the setting ${name}`, 'histograms');
    for (const name of ['otlpCountFromStartTime', 'otlpKeepReplacedAttributes'] as const)
      if (settings[name] !== undefined && (await checks?.hasOtlpOptions?.()) !== true)
        throw oldCluster(`the setting ${name}`, 'otlpOptions');
  }
  if (family === 'storage-clusters' && valueOf(family, text).credentials !== undefined)
    await requireFinalised('a storage cluster with credentials', checks);
  if (family === 'buckets') await requireBuckets('a bucket', checks);
  if (family === 'routes' && valueOf(family, text).bucket !== undefined)
    await requireBuckets('a route with a bucket', checks);
}

async function requireBuckets(subject: string, checks: AlertRuleChecks | undefined): Promise<void> {
  const isSupported = (await checks?.hasBuckets?.()) ?? false;
  if (!isSupported) throw oldCluster(subject, 'buckets');
}

async function checkDropRules(
  selectors: readonly string[],
  checks: AlertRuleChecks | undefined,
): Promise<void> {
  for (const [i, selector] of selectors.entries()) {
    try {
      checks?.checkSelector?.(selector);
    } catch (error) {
      const detail = `dropSeries.${i} is not a series selector: ${toFault(error).detail}`;
      throw new Fault('invalid_argument', detail, { reason: 'config_invalid', cause: error });
    }
  }
  if ((await checks?.hasDropRules?.()) !== true) throw oldCluster('the setting dropSeries', 'dropRules');
}

async function requireFinalised(subject: string, checks: AlertRuleChecks | undefined): Promise<void> {
  if ((await checks?.isFinalised()) !== true) throw oldCluster(subject, 'extendedDocuments');
}

async function requireVersion8(subject: string, checks: AlertRuleChecks | undefined): Promise<void> {
  if ((await checks?.hasRuleFiles?.()) !== true) throw oldCluster(subject, 'ruleFiles');
}

function oldCluster(subject: string, feature: ClusterFeature): Fault {
  const version = FEATURE_VERSIONS[feature];
  const detail =
    `${subject} requires cluster version ${version}, because older brokers cannot read it; ` +
    'upgrade every process and run "ringwatch finalise"';
  return new Fault('failed_precondition', detail, { reason: 'old_cluster_version' });
}
