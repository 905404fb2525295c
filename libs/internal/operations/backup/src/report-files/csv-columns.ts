/**
 * Gives each column of a table its meaning, from its title and its first cells.
 *
 * A column that could tell two series apart is a label, also if it is constant: the next file may have
 * another text. Where a column of numbers can be a label or a measurement, the user must decide.
 */
import { unescapeCell } from './csv-cells.ts';
import { findColumn, toKey } from './csv-header.ts';
import { splitUnit } from './csv-units.ts';
import { COLUMNS } from './metric-rows.ts';

export interface NamedColumn {
  readonly index: number;
  readonly title: string;
  /** The name of a label, or the series of a column of values. */
  readonly name: string;
}

export interface Columns {
  /** Indexes, or -1 if the table has no such column. Only `sadf -d` has an interval. */
  readonly host: number;
  readonly time: number;
  readonly date: number;
  readonly metric: number;
  readonly value: number;
  readonly interval: number;
  readonly labels: readonly NamedColumn[];
  readonly values: readonly NamedColumn[];
  readonly ignored: readonly NamedColumn[];
  /** The columns of numbers that may be labels or not. */
  readonly doubtful: readonly NamedColumn[];
}

type Role = 'labels' | 'values' | 'ignored' | 'doubtful';
type Rows = readonly (readonly string[])[];

/** The number of rows that decide the meaning of the columns. */
export const SAMPLE_ROWS = 1_000;
export const NO_VALUE = /^(|-|null|none|undefined|nan|#?n\/?a)$/i;

const SADF_KEYS = ['hostname', 'interval', 'timestamp'];
/** sar names the columns that identify a CPU, a disk or an interface in capitals, except for USB devices. */
const SADF_LABEL = /^([A-Z]+|manufact|product|idvendor|idprod)$/;
const LABEL_KEY = /^(instance|le|quantile)$/;
/** Remarks, further spellings of the time, and the row numbers of pandas. */
const REMARK_KEY = /^(notes?|comments?|remarks?|date|time|datetime|timestamp|indexlevel0)$/;
/** It includes numbers with an unknown unit, which must be refused instead of becoming labels. */
const STARTS_AS_NUMBER = /^(\P{L}*\p{N}|[+-]?(inf|infinity|∞)$)/iu;
const IP_ADDRESS = /^\d+\.\d+\.\d+\.\d+(:\d+)?$/;

/** @param given the titles of the label columns, if the user names them. */
export function describeColumns(names: readonly string[], rows: Rows, given?: readonly string[]): Columns {
  const keys = names.map(toKey);
  const metric = findColumn(names, 'metric');
  const value = findColumn(names, 'value');
  const time = findColumn(names, 'timestamp');
  // In the result of a PromQL query, all other columns are labels.
  const isResult = metric === -1 ? names.slice(-2).join() === 'timestamp,value' : keys[metric] === '__name__';
  const host = isResult && keys.includes('instance') ? -1 : findColumn(names, 'hostId');
  const isSadf = SADF_KEYS.every((key) => keys.includes(key)) && metric === -1;
  const interval = isSadf ? keys.indexOf('interval') : -1;
  const others = names
    .map((title, index) => ({
      index,
      title,
      name: keys[index] === 'instance' ? 'instance' : unescapeCell(title),
    }))
    .filter(({ index, title }) => title !== '' && ![host, time, metric, interval].includes(index));
  const cellsOf = ({ index }: NamedColumn): string[] =>
    rows.map((row) => row[index]?.trim() ?? '').filter((cell) => !NO_VALUE.test(cell));
  const texts = new Set(others.filter((column) => cellsOf(column).some(isText)));
  const identifying = [host, time, metric, ...Array.from(texts, ({ index }) => index)];
  const samples = new Set(rows.map((row) => JSON.stringify(identifying.map((index) => row[index]))));

  function roleOf(column: NamedColumn): Role {
    const key = keys[column.index] as string;
    if (column.index === value) return 'values';
    if (isSadf) return SADF_LABEL.test(column.title) ? 'labels' : 'values';
    const cells = cellsOf(column);
    const hasNumbers = metric === -1 && !cells.every(isText);
    if (given?.includes(column.title) ?? (isResult || LABEL_KEY.test(key))) return 'labels';
    const isMetric = hasNumbers && (isMeasured(cells) || cells.every((cell) => /^-?\d+$/.test(cell)));
    if (REMARK_KEY.test(key) && !isMetric) return 'ignored';
    if (metric === -1 && cells.length === 0) return 'values';
    if (given !== undefined) return hasNumbers ? 'values' : 'ignored';
    if (value === -1) return hasNumbers ? 'values' : 'labels';
    if (texts.has(column)) return 'labels';
    if (metric === -1 && isMeasured(cells)) return 'values';
    const isNeeded = samples.size < rows.length;
    const isRepeated = metric !== -1 && new Set(cells).size <= Math.ceil(cells.length / 2);
    return isNeeded || isRepeated ? 'labels' : 'doubtful';
  }

  const { labels = [], values = [], ignored = [], doubtful = [] } = Object.groupBy(others, roleOf);
  const common = { host, time, date: keys.indexOf('date'), metric, value, interval, ignored, doubtful };
  if (!isSadf) return { ...common, labels, values };
  return {
    ...common,
    labels: labels.map((column) => ({ ...column, name: column.title.toLowerCase() })),
    values: values.map((column) => ({ ...column, name: toSarName(column.title, names) })),
  };
}

/** Returns why a header cannot be read, or undefined. */
export function findHeaderProblem(
  names: readonly string[],
  given: readonly string[] = [],
): string | undefined {
  const keys = names.map(toKey);
  const roles = COLUMNS.map((column) => findColumn(names, column));
  const seen = new Set<string>();
  for (const [index, title] of names.entries()) {
    const role = roles.findIndex((first) => first !== -1 && keys[first] === keys[index]);
    const name = COLUMNS[role] ?? title;
    if (title !== '' && seen.has(name))
      return `the header has the column "${name}" twice; rename or remove one`;
    seen.add(name);
  }
  const unknown = given.find((title) => title !== '' && !names.includes(title));
  return unknown && `the header has no column "${unknown}"; correct --labels`;
}

/** Returns why the columns cannot be read, or undefined. */
export function describeDoubt({ doubtful: [column] }: Columns): string | undefined {
  const remedy = `name all columns that identify series with --labels, or pass --labels '' if none does`;
  return column && `the numbers in the column "${column.title}" may or may not identify series; ${remedy}`;
}

/** Returns the notices that tell the user how the columns are read. */
export function listNotices({ labels, ignored }: Columns): string[] {
  const list = (columns: readonly NamedColumn[]): string => columns.map(({ title }) => title).join(', ');
  return [
    ...(labels.length > 0 ? [`importing the columns ${list(labels)} as labels`] : []),
    ...(ignored.length > 0 ? [`ignoring the columns ${list(ignored)}`] : []),
  ];
}

function isText(cell: string): boolean {
  return !STARTS_AS_NUMBER.test(cell) || IP_ADDRESS.test(cell);
}

/** Identifiers have no fractions or units. */
function isMeasured(cells: readonly string[]): boolean {
  return cells.some((cell) => /^-?\d*[.,]\d+$/.test(cell) || splitUnit(cell) !== undefined);
}

/** `%user` becomes `sar_user_percent`, and `rxkB/s` becomes `sar_rxkB_per_second`. */
function toSarName(title: string, names: readonly string[]): string {
  // The sections of NFS calls and of TCP errors both have this title.
  const isTcpRetransmission = title === 'retrans/s' && names.includes('atmptf/s');
  const name = (isTcpRetransmission ? 'retrseg/s' : title)
    .replace(/^%(.*)/, '$1_percent')
    .replace(/\/s$/, '_per_second')
    .replaceAll(/\W+/g, '_');
  return `sar_${name}`;
}
