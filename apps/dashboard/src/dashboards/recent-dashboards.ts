/** The keys of the dashboards that this browser has opened, the latest first. A key contains no space. */
import { readChoice, storeChoice } from '../stored-choice.ts';

const STORAGE_KEY = 'ringwatch.recent-dashboards';
const RECENT_MAX = 4;

export function readRecentKeys(): string[] {
  return readChoice(STORAGE_KEY)?.split(' ') ?? [];
}

export function recordVisit(key: string): void {
  const keys = [...new Set([key, ...readRecentKeys()])];
  storeChoice(STORAGE_KEY, keys.slice(0, RECENT_MAX).join(' '));
}
