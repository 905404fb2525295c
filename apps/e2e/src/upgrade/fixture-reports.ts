/** The reports and documents that a release is given when a fixture is written. */
import type { PlainReport } from '@ringwatch/metrics';

/** A report as it is sent, and as it must read back. */
export interface Sample {
  readonly sent: PlainReport;
  readonly expected: PlainReport;
}

export const HOUR = 3_600;
/** The release's clock when the writer starts, Unix seconds. */
export const NOW = Date.UTC(2026, 0, 15, 12, 1) / 1_000;
/** The history covers two whole hours from here. */
export const HISTORY_START = NOW - 60 - 2 * HOUR;
export const HISTORY_HOSTS = ['web-0', 'web-1', 'db:eu/1 {é}'] as const;
/** The release that ran a single broker and accepted more series keys and host ids. */
export const SINGLE_BROKER_RELEASE = '529322a';
/** The releases before cluster version 7, which had no imported samples and evaluated no rules. */
export const REPORTS_ONLY_RELEASES = ['3ab8ab0', SINGLE_BROKER_RELEASE];
export const RELEASES_BEFORE_VERSION_8 = ['0eb16cb', ...REPORTS_ONLY_RELEASES];
export const RELEASES_BEFORE_VERSION_9 = ['0.2.0', ...RELEASES_BEFORE_VERSION_8];
export const RELEASES_BEFORE_VERSION_10 = ['0.3.0', ...RELEASES_BEFORE_VERSION_9];
export const RELEASES_BEFORE_VERSION_11 = ['0.4.0', ...RELEASES_BEFORE_VERSION_10];

export const DOCUMENTS: Readonly<Record<string, object>> = {
  'brokers/settings': { rawRetentionMs: 3 * HOUR * 1_000, limits: { newSchemasPerHostHourMax: 3 } },
  'feature-flags/dark-mode': { enabled: true, percentage: 12.5, labels: { rack: 'r7' } },
  'alert-rules/load': { expression: 'load1 > 8', forMs: 60_000, severity: 'warning' },
};

const unchanged = (report: PlainReport): Sample => ({ sent: report, expected: report });

/** One hour of the history, a report every two minutes. */
export function history(hour: 0 | 1): Sample[] {
  return HISTORY_HOSTS.flatMap((hostId, host) =>
    Array.from({ length: 30 }, (_, step) => {
      const i = hour * 30 + step;
      const metrics = {
        load1: host + i / 64,
        'requests_total{code="200",path="/a\\"b"}': host * 1e6 + i * i,
        extreme: [1.5e300, -1e-300, Math.PI, 0, 2 ** 53][i % 5] as number,
        ...(step % 7 === 0 && { sometimes: -i }),
      };
      // Only the first report of web-0 states its labels.
      const labelled = (host > 0 || i === 0) && { labels: { rack: `r${host}`, site: 'Zürich' } };
      return unchanged({
        hostId,
        timestamp: HISTORY_START + i * 120 + host / 4,
        intervalMs: 120_000,
        ...labelled,
        metrics,
      });
    }),
  );
}

/** Release 529322a stored a report as `late` if it arrived more than 15 minutes after its timestamp. */
export function withLateFlag({ sent, expected }: Sample): Sample {
  return { sent, expected: sent.timestamp < NOW - 14 * 60 ? { ...expected, late: true } : expected };
}

/** Reports that only release 529322a accepted in this form. */
export function legacyReports(release: string, prefix: string, timestamp: number): Sample[] {
  if (release !== SINGLE_BROKER_RELEASE) return [];
  const sample = (name: string, sent: PlainReport['metrics'], expected: PlainReport['metrics']): Sample => {
    const report = { hostId: `${prefix}-${name}`, timestamp };
    return { sent: { ...report, metrics: sent }, expected: { ...report, metrics: expected } };
  };
  return [
    sample('empty-label', { 'up{job=""}': 1, up_total: 2 }, { up: 1, up_total: 2 }),
    sample('collision', { 'x{a="",b="1"}': 1, 'x{b="1"}': 2 }, { 'x{b="1"}': 2 }),
    sample('name-label', { 'x{__name__="y"}': 3 }, { 'x{exported___name__="y"}': 3 }),
  ];
}

/** A host id and a label value with control characters, which only release 529322a accepted. */
export function controlCharacters(release: string, timestamp: number): Sample[] {
  const report = { hostId: 'next\u0085line', timestamp, labels: { note: 'a\nb' }, metrics: { up: 1 } };
  return release === SINGLE_BROKER_RELEASE ? [unchanged(report)] : [];
}

/** Wide reports. The writer sends them repeatedly, which fills the log and compresses well. */
export function filler(): Sample[] {
  const metrics = Object.fromEntries(Array.from({ length: 500 }, (_, i) => [`m${i}`, 0]));
  return Array.from({ length: 6 }, (_, i) =>
    unchanged({ hostId: `wide-${i}`, timestamp: NOW - 30, metrics }),
  );
}

/** Small reports that the writer sends in one request each. */
export function singles(): Sample[] {
  return Array.from({ length: 20 }, (_, i) =>
    unchanged({ hostId: 'single', timestamp: NOW - 25 + i, metrics: { i } }),
  );
}

/** The last reports before the `round`th stop. */
export function tail(round: number): Sample[] {
  return [...HISTORY_HOSTS, `new-${round}`].flatMap((hostId) =>
    [0, 1, 2].map((i) =>
      unchanged({ hostId, timestamp: NOW + round * 3 + i, metrics: { load1: round + i / 8 } }),
    ),
  );
}

/** Reports that the broker logs and then refuses: a conflict, and one schema more than the quota allows. */
export function refusals(round: number): { readonly accepted: Sample[]; readonly refused: PlainReport[] } {
  const churn = (i: number): PlainReport => ({
    hostId: `churn-${round}`,
    timestamp: NOW + i,
    metrics: { [`s${i}`]: i },
  });
  return {
    accepted: [0, 1, 2, 3].map(churn).map(unchanged),
    refused: [{ ...churn(0), metrics: { s0: 99 } }, churn(4)],
  };
}

/** The reports in the agent's buffer. */
export function buffered(release: string): Sample[] {
  const reports = Array.from({ length: 10 }, (_, i): PlainReport => {
    const labels = { os: 'linux' };
    return {
      hostId: 'buffered',
      timestamp: NOW - 10 + i,
      intervalMs: 1_000,
      labels,
      metrics: { load1: i / 4 },
    };
  });
  return [...reports.map(unchanged), ...legacyReports(release, 'buffered', NOW)];
}
