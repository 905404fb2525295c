import { signal } from '@preact/signals';
import { readChoice, storeChoice } from '../stored-choice.ts';

export type TimeZone = 'local' | 'utc';

const STORAGE_KEY = 'ringwatch.time-zone';

/** The zone of every time on the page. A component that formats a time renders again when it changes. */
export const timeZone = signal<TimeZone>(readChoice(STORAGE_KEY) === 'utc' ? 'utc' : 'local');

export function chooseTimeZone(zone: TimeZone): void {
  timeZone.value = zone;
  storeChoice(STORAGE_KEY, zone);
}
