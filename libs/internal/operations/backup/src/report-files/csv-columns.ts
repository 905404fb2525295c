/** Gives each column of a file with a column per metric its meaning. */
import { formatSeriesKey, parseSeriesKey, type Labels } from '@ringwatch/metrics';
import { findColumn, toKey } from './csv-header.ts';

export interface MetricColumn {
  readonly index: number;
  /** The header's cell. */
  readonly title: string;
  readonly name: string;
  readonly labels: Labels;
  /** The series key, for rows without label columns. */
  readonly key: string;
}

export interface WideColumns {
  readonly count: number;
  /** Indexes. The host is -1 if the file has no such column. */
  readonly host: number;
  readonly time: number;
  /** Only `sadf -d` has an interval and label columns. */
  readonly interval?: number;
  readonly labels: readonly { readonly index: number; readonly name: string }[];
  readonly metrics: readonly MetricColumn[];
}

const SADF_KEYS = ['hostname', 'interval', 'timestamp'];
/** sar names the columns that identify a CPU, a disk or an interface in capitals, except for USB devices. */
const SADF_LABEL = /^([A-Z]+|manufact|product|idvendor|idprod)$/;

export function describeColumns(names: readonly string[]): WideColumns {
  const host = findColumn(names, 'hostId');
  const time = findColumn(names, 'timestamp');
  const titled = names
    .map((title, index) => ({ title, index }))
    .filter(({ title, index }) => title !== '' && index !== host && index !== time);
  const common = { count: names.length, host, time };
  const keys = names.map(toKey);
  const isSadf = SADF_KEYS.every((key) => keys.includes(key));
  if (!isSadf) return { ...common, labels: [], metrics: titled.map(toSeriesColumn) };
  const interval = keys.indexOf('interval');
  const others = titled.filter(({ index }) => index !== interval);
  const labels = others.filter(({ title }) => SADF_LABEL.test(title));
  return {
    ...common,
    interval,
    labels: labels.map(({ title, index }) => ({ index, name: title.toLowerCase() })),
    metrics: others.filter((column) => !labels.includes(column)).map((column) => toSarColumn(column, names)),
  };
}

type Titled = Pick<MetricColumn, 'title' | 'index'>;

/** A title that is no series key, such as a query or a legend with braces, becomes the metric's name. */
function toSeriesColumn(column: Titled): MetricColumn {
  try {
    const { name, labels } = parseSeriesKey(column.title);
    return withKey(column, name, Object.fromEntries(labels));
  } catch {
    return withKey(column, column.title, {});
  }
}

/** `%user` becomes `sar_user_percent`, and `rxkB/s` becomes `sar_rxkB_per_second`. */
function toSarColumn(column: Titled, names: readonly string[]): MetricColumn {
  // The sections of NFS calls and of TCP errors both have this title.
  const isTcpRetransmission = column.title === 'retrans/s' && names.includes('atmptf/s');
  const name = (isTcpRetransmission ? 'retrseg/s' : column.title)
    .replace(/^%(.*)/, '$1_percent')
    .replace(/\/s$/, '_per_second')
    .replaceAll(/\W+/g, '_');
  return withKey(column, `sar_${name}`, {});
}

function withKey(column: Titled, name: string, labels: Labels): MetricColumn {
  return { ...column, name, labels, key: formatSeriesKey(name, labels) };
}
