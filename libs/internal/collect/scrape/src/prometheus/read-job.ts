/** Reads one item of `scrape_configs`. */
import { toFault } from '@ringwatch/kernel';
import { COUNT_LIMITS, type ScrapePolicy } from '../target.ts';
import { readHttp } from './read-http.ts';
import { readSources, type TargetSource } from './read-sources.ts';
import { compileRelabel, RELABEL_ACTIONS, type RelabelRule } from './relabel.ts';
import type { Section } from './section.ts';

/** The settings that a job inherits from `global`. */
export interface JobDefaults extends Pick<ScrapePolicy, 'limits' | 'prefersText'> {
  readonly intervalMs: number;
  readonly timeoutMs: number;
}

/** Plain data, so that a reload can compare jobs. */
export interface ScrapeJob extends JobDefaults, Omit<ScrapePolicy, 'relabel'> {
  readonly name: string;
  readonly scheme: string;
  readonly path: string;
  readonly params: Readonly<Record<string, readonly string[]>>;
  readonly sources: readonly TargetSource[];
  readonly targetRules: readonly RelabelRule[];
  readonly metricRules: readonly RelabelRule[];
}

const NATIVE_HISTOGRAM_SETTINGS = [
  'always_scrape_classic_histograms',
  'convert_classic_histograms_to_nhcb',
  'native_histogram_bucket_limit',
  'native_histogram_min_bucket_factor',
  'scrape_classic_histograms',
];
const WITH_TARGET_LABEL = new Set(['replace', 'hashmod', 'lowercase', 'uppercase', 'keepequal', 'dropequal']);
const SIZE_TERM = /(\d+(?:\.\d*)?|\.\d+)(?:([KMGTPE])i?)?B/gy;

/** @param inherited undefined for `global` itself. */
export function readJobDefaults(section: Section, inherited?: JobDefaults): JobDefaults {
  section.ignore(NATIVE_HISTOGRAM_SETTINGS, 'only classic histograms are scraped');
  if (section.flag('scrape_native_histograms'))
    section.ignore(['scrape_native_histograms'], 'only classic histograms are scraped');
  section.ignore(
    ['metric_name_validation_scheme', 'metric_name_escaping_scheme'],
    'UTF-8 names are always accepted',
  );
  section.ignore(['scrape_failure_log_file'], "failures are in the agent's log");
  section.ignore(['keep_dropped_targets'], 'dropped targets are not listed');
  section.ignore(['extra_scrape_metrics'], 'only the standard scrape series are written');
  const intervalMs = section.durationMs('scrape_interval', inherited?.intervalMs ?? 60_000);
  const timeoutMs = section.durationMs(
    'scrape_timeout',
    Math.min(inherited?.timeoutMs ?? 10_000, intervalMs),
  );
  if (timeoutMs > intervalMs)
    section.refuse('scrape_timeout', `it exceeds the scrape interval of ${intervalMs / 1_000}s; shorten it`);
  const protocols = section.texts('scrape_protocols');
  const protocol = protocols.find((name) => name !== 'PrometheusProto');
  if (protocols[0] !== protocol)
    section.ignore(['scrape_protocols'], 'PrometheusProto is not supported; a text format is requested');
  const counts = COUNT_LIMITS.map((key) => [key, section.count(key) || (inherited?.limits[key] ?? Infinity)]);
  const bytesMax = readSize(section, 'body_size_limit') || (inherited?.limits.body_size_limit ?? Infinity);
  return {
    intervalMs,
    timeoutMs,
    limits: { ...Object.fromEntries(counts), body_size_limit: bytesMax } as JobDefaults['limits'],
    prefersText: protocol?.startsWith('PrometheusText') ?? inherited?.prefersText ?? false,
  };
}

export function readJob(section: Section, defaults: JobDefaults): ScrapeJob {
  const params = section.section('params');
  const fallback = section.text('fallback_scrape_protocol');
  if (fallback === 'PrometheusProto')
    section.ignore(['fallback_scrape_protocol'], 'the fallback is the Prometheus text format');
  const fallbackFormat = fallback.startsWith('OpenMetrics') ? 'openmetrics' : 'text';
  return {
    ...readJobDefaults(section, defaults),
    name: section.required('job_name'),
    scheme: section.choice('scheme', ['http', 'https']),
    path: section.text('metrics_path', '/metrics'),
    params: Object.fromEntries(params.keys.map((name) => [name, params.texts(name)])),
    http: readHttp(section),
    honorsLabels: section.flag('honor_labels'),
    honorsTimestamps: section.flag('honor_timestamps', true),
    tracksTimestampsStaleness: section.flag('track_timestamps_staleness'),
    compresses: section.flag('enable_compression', true),
    fallbackFormat: fallback === '' ? undefined : fallbackFormat,
    sources: readSources(section),
    targetRules: section.sections('relabel_configs').map(readRule),
    metricRules: section.sections('metric_relabel_configs').map(readRule),
  };
}

export function readRule(section: Section): RelabelRule {
  const action = section.choice('action', RELABEL_ACTIONS);
  const rule = {
    action,
    sourceLabels: section.texts('source_labels'),
    separator: section.text('separator', ';'),
    regex: section.text('regex', '(.*)'),
    modulus: section.count('modulus'),
    targetLabel: section.text('target_label'),
    replacement: section.text('replacement', '$1'),
  };
  if (WITH_TARGET_LABEL.has(action) && rule.targetLabel === '')
    section.refuse('target_label', `the action ${action} needs it`);
  if (action === 'hashmod' && rule.modulus === 0)
    section.refuse('modulus', 'the action hashmod needs a modulus above 0');
  if (action === 'labeldrop' || action === 'labelkeep')
    section.reject(
      ['source_labels', 'target_label'],
      `the action ${action} takes only regex, which matches label names`,
    );
  try {
    compileRelabel([rule]);
  } catch (error) {
    section.refuse('regex', toFault(error).detail);
  }
  return rule;
}

/** As in Prometheus, KB and KiB both mean 1,024 bytes, terms add up, and a negative size is no limit. */
function readSize(section: Section, key: string): number {
  const text = section.text(key) || '0';
  const terms = text.replace(/^[+-]/, '');
  if (terms !== '0' && terms.replaceAll(SIZE_TERM, '') !== '')
    section.refuse(key, `expected a size such as 10MB, got ${JSON.stringify(text)}`);
  let bytes = 0;
  for (const [, number, unit = ' '] of terms.matchAll(SIZE_TERM))
    bytes += Number(number) * 1024 ** ' KMGTPE'.indexOf(unit);
  return text.startsWith('-') ? Infinity : Math.floor(bytes);
}
