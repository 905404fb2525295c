/** Parses the dates that spreadsheets and people write, by respelling them as ISO 8601. */
import { parseIsoTime } from '@ringwatch/kernel/text';
import type { Refuse } from './csv-numbers.ts';
import type { ReadOptions } from './text-file.ts';

type DateOrder = ReadOptions['dateOrder'];

const MONTHS = 'january february march april may june july august september october november december'.split(
  ' ',
);
const WEEKDAY = /(?:(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*,? )?/.source;
const PART = /(\d{1,4}|[a-z]{3,9})/.source;
const GAP = /(?:[-/.,] ?| )/.source;
const CLOCK = /(\d\d?)(:\d\d(?::\d\d(?:[.,]\d+)?)?)(?:\s?([ap])m)?(?: ?(?:GMT|UTC)(?=[+-]))?(.*)/.source;
const DATE_TIME = new RegExp(`^${WEEKDAY}${PART}${GAP}${PART}${GAP}(\\d{1,4})(?:(?:T|,? +)${CLOCK})?$`, 'i');

/** Returns undefined for other text. @throws {Failure} if the day and the month can be swapped. */
export function parseDate(cell: string, order: DateOrder, refuse: Refuse): ReturnType<typeof parseIsoTime> {
  const [, first = '', second = '', third = '', hour = '0', rest = ':00', half, zone = ''] =
    DATE_TIME.exec(cell) ?? [];
  if (half !== undefined && Number(hour) > 12) return undefined;
  const hours = half === undefined ? Number(hour) : (Number(hour) % 12) + (/p/i.test(half) ? 12 : 0);
  const time = `${pad(hours)}${rest}${zone.replace(/GMT/i, 'Z')}`;
  const readings = new Set(listDates(first, second, third, order).filter((date) => parseIsoTime(date)));
  if (readings.size > 1)
    throw refuse(`is ambiguous (${[...readings].join(' or ')}); add --date-order dmy or --date-order mdy`);
  return parseIsoTime(`${[...readings].join()}T${time}`);
}

/** The results need not exist in the calendar. */
function listDates(first: string, second: string, third: string, order: DateOrder): string[] {
  if (/^\d{4}$/.test(first)) return [toIsoDate(first, second, third)];
  const readings = { dmy: toIsoDate(third, second, first), mdy: toIsoDate(third, first, second) };
  const hasMonthName = /\D/.test(first + second);
  return order === undefined || hasMonthName ? Object.values(readings) : [readings[order]];
}

function toIsoDate(year: string, month: string, day: string): string {
  const named = MONTHS.findIndex((name) => name.startsWith(month.toLowerCase())) + 1;
  return `${year}-${pad(named || month)}-${pad(day)}`;
}

function pad(number: number | string): string {
  return String(number).padStart(2, '0');
}
