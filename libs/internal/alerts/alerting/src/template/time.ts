/** Go's `time.Time` in UTC and `time.Duration`, with the methods that are useful in an alert. */
import { bounded, ExpansionError, stringOf, wrongType, type GoStruct, type Value } from './value.ts';

const MILLISECOND = 1_000_000n;
const SECOND = 1_000n * MILLISECOND;
const DEFAULT_LAYOUT = '2006-01-02 15:04:05.999999999 -0700 MST';
const MONTHS = 'January February March April May June July August September October November December'.split(
  ' ',
);
const DAYS = 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday'.split(' ');
/** The parts of Go's reference time, 2006-01-02 15:04:05. */
const LAYOUT = new RegExp(
  [
    /January|Monday|(?:Jan|Mon)(?![a-z])|MST|PM|pm/,
    /2006|_2(?!006)|0[1-6]|15|[1-5]/,
    /[-Z]07(?::?00){0,2}|[.,](?:0+|9+)(?!\d)/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'g',
);

export function nanosecondsOf(seconds: number): bigint {
  if (Math.abs(seconds * 1e9) <= 2 ** 63) return BigInt(Math.trunc(seconds * 1e9));
  throw new ExpansionError(`${seconds} s is outside the range of times and durations`);
}

/** Prometheus truncates a timestamp to milliseconds. */
export function timeAt(seconds: number): GoStruct {
  return timeOf((nanosecondsOf(seconds) / MILLISECOND) * MILLISECOND);
}

function timeOf(nanoseconds: bigint): GoStruct {
  const fraction = ((nanoseconds % SECOND) + SECOND) % SECOND;
  const unix = (nanoseconds - fraction) / SECOND;
  const date = new Date(Number(unix) * 1_000);
  if (Number.isNaN(date.getTime())) throw new ExpansionError('the time is out of range');
  const format = (layout: string): string =>
    bounded(layout.replaceAll(LAYOUT, (part) => formatPart(part, date, fraction)));
  const text = format(DEFAULT_LAYOUT);
  const members: GoStruct['members'] = {
    Format: (layout) => format(stringOf(layout)),
    String: text,
    UTC: () => timeOf(nanoseconds),
    Local: () => timeOf(nanoseconds),
    Add: (duration) => timeOf(nanoseconds + countOf(duration)),
    Sub: (other) => durationOf(nanoseconds - countOf(other)),
    Before: (other) => nanoseconds < countOf(other),
    After: (other) => nanoseconds > countOf(other),
    Unix: unix,
    UnixMilli: unix * 1_000n + fraction / MILLISECOND,
    UnixNano: nanoseconds,
    Year: BigInt(date.getUTCFullYear()),
    Month: MONTHS[date.getUTCMonth()],
    Day: BigInt(date.getUTCDate()),
    Weekday: DAYS[date.getUTCDay()],
    Hour: BigInt(date.getUTCHours()),
    Minute: BigInt(date.getUTCMinutes()),
    Second: BigInt(date.getUTCSeconds()),
  };
  return { kind: 'struct', type: '*time.Time', members, text, nanoseconds };
}

export function durationOf(nanoseconds: bigint): GoStruct {
  const text = nanoseconds < 0n ? `-${formatDuration(-nanoseconds)}` : formatDuration(nanoseconds);
  const seconds = Number(nanoseconds) / 1e9;
  const members = {
    String: text,
    Hours: seconds / 3_600,
    Minutes: seconds / 60,
    Seconds: seconds,
    Milliseconds: nanoseconds / MILLISECOND,
  };
  return { kind: 'struct', type: '*time.Duration', members, text, nanoseconds };
}

function countOf(value: Value): bigint {
  if (typeof value === 'bigint') return value;
  if (typeof value === 'number' && Number.isInteger(value)) return BigInt(value);
  if (typeof value === 'object' && value.kind === 'struct' && value.nanoseconds !== undefined)
    return value.nanoseconds;
  throw wrongType('a time or a duration', value);
}

function formatDuration(nanoseconds: bigint): string {
  if (nanoseconds === 0n) return '0s';
  if (nanoseconds < 1_000n) return `${nanoseconds}ns`;
  if (nanoseconds < MILLISECOND) return `${Number(nanoseconds) / 1e3}µs`;
  if (nanoseconds < SECOND) return `${Number(nanoseconds) / 1e6}ms`;
  const minutes = nanoseconds / (60n * SECOND);
  const seconds = `${(nanoseconds / SECOND) % 60n}${formatFraction('.999999999', nanoseconds % SECOND)}s`;
  return (minutes >= 60n ? `${minutes / 60n}h` : '') + (minutes > 0n ? `${minutes % 60n}m` : '') + seconds;
}

function formatFraction(part: string, fraction: bigint): string {
  const text =
    part.charAt(0) +
    String(fraction)
      .padStart(9, '0')
      .slice(0, part.length - 1);
  return part.endsWith('9') ? text.replace(/[.,]?0*$/, '') : text;
}

function formatPart(part: string, date: Date, fraction: bigint): string {
  if (/^[.,]/.test(part)) return formatFraction(part, fraction);
  if (part.startsWith('Z')) return 'Z';
  if (part.startsWith('-')) return part.replace('-07', '+00');
  const hour = date.getUTCHours();
  const month = MONTHS[date.getUTCMonth()] as string;
  const day = DAYS[date.getUTCDay()] as string;
  const named: Readonly<Record<string, string>> = {
    January: month,
    Jan: month.slice(0, 3),
    Monday: day,
    Mon: day.slice(0, 3),
    MST: 'UTC',
    PM: hour < 12 ? 'AM' : 'PM',
    pm: hour < 12 ? 'am' : 'pm',
    2006: String(date.getUTCFullYear()),
    15: String(hour).padStart(2, '0'),
  };
  const numbers = [
    date.getUTCMonth() + 1,
    date.getUTCDate(),
    hour % 12 || 12,
    date.getUTCMinutes(),
    date.getUTCSeconds(),
    date.getUTCFullYear() % 100,
  ];
  return (
    named[part] ?? String(numbers[Number(part.at(-1)) - 1]).padStart(part.length, part === '_2' ? ' ' : '0')
  );
}
