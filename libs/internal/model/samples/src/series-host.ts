/**
 * Assigns a series to a host. The host determines the partition, the rights, the routes and the retention of
 * the series, so this rule must never change.
 */
import { hasControls, removeControls } from '@ringwatch/metrics';
import { shortenHost } from './shorten-host.ts';

/** Returns the value of a series' label, or undefined or '' if the series lacks it. */
export type LabelLookup = (name: string) => string | undefined;

const PSEUDO_HOST_PREFIX = 'job:';
const PORT = /:\d+$/;

export const REPORT_JOB = 'ringwatch';
export const SYSTEM_JOB = 'ringwatch-system';
/** The values of `job` that the series of reports have. A scrape job may have such a name too. */
export const REPORT_JOBS: readonly string[] = [REPORT_JOB, SYSTEM_JOB];

/**
 * Returns the host that owns any series or alert. Data that comes from reports belongs to its `instance`,
 * which is the whole host id. All other data belongs to {@link hostOfSeries}. So does a series with
 * `host_name` and a foreign `job`, so that a selector with both labels reads one partition.
 * @param isReported whether the data comes from the reports of `instance`. If that is unknown, `job` decides.
 */
export function ownerOfSeries(label: LabelLookup, isReported?: boolean): string {
  const instance = label('instance');
  const job = label('job') ?? '';
  if (!instance || (label('host_name') && !mayBeReportJob(job))) return hostOfSeries(label);
  const isOfReports = isReported ?? REPORT_JOBS.includes(job);
  return isOfReports && isPlain(instance) ? instance : hostOfSeries(label);
}

/** True for the `job` of reports, and for an absent `job`, which an aggregation may have dropped. */
export function mayBeReportJob(job = ''): boolean {
  return job === '' || REPORT_JOBS.includes(job);
}

/**
 * The owner of an imported series: `host_name`, else `instance` without its port, else `host`, else `job:`
 * and the label `job`. A value that is too long for a host id is shortened, and control characters are
 * omitted.
 */
export function hostOfSeries(label: LabelLookup): string {
  const hostId = selectHost(label);
  // The id is tested, not the label: a stored, shortened id may hash control characters.
  if (isPlain(hostId)) return hostId;
  return selectHost((name) => removeControls(label(name) ?? '').toWellFormed());
}

function isPlain(text: string): boolean {
  return !hasControls(text) && text.isWellFormed();
}

function selectHost(label: LabelLookup): string {
  const instance = label('instance') ?? '';
  return shortenHost(
    label('host_name') || withoutPort(instance) || label('host') || PSEUDO_HOST_PREFIX + (label('job') ?? ''),
  );
}

/** False for a series that only its `job` assigns to a host. */
export function namesMachine(label: LabelLookup): boolean {
  return Boolean(label('host_name') || label('instance') || label('host'));
}

/** Returns true for an id that {@link hostOfSeries} gives to series that name no machine. */
export function isPseudoHost(hostId: string): boolean {
  return hostId.startsWith(PSEUDO_HOST_PREFIX);
}

/** Only `name:port` and `[address]:port` have a port. The colons of a bare IPv6 address or a URL stay. */
function withoutPort(instance: string): string {
  const host = instance.slice(0, instance.length - (PORT.exec(instance.slice(-6))?.[0].length ?? 0));
  if (host.startsWith('[') && host.endsWith(']')) return host.slice(1, -1);
  return host.includes(':') ? instance : host;
}

/** False only if a canonical series key lacks the label `host_name`. It does not parse the key. */
export function hasHostName(key: string): boolean {
  return key.includes('host_name="');
}
