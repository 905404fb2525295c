/** A history of reports and retirements: two episodes, with three days of silence between them. */
import type { Labels } from '@ringwatch/metrics';
import { DAY_MS, HOUR_MS, MINUTE_MS, type RangeMs } from '../../ageing/fleet-model.ts';

/** Each episode fits into the head, and includes the start of an hour. */
const FIRST_START_MS = Date.UTC(2026, 0, 12, 10, 45);
export const FIRST: RangeMs = { startMs: FIRST_START_MS, endMs: FIRST_START_MS + 30 * MINUTE_MS };
export const SILENCE_MS = 3 * DAY_MS;
export const SECOND: RangeMs = {
  startMs: FIRST.endMs + SILENCE_MS,
  endMs: FIRST.endMs + SILENCE_MS + HOUR_MS,
};

/** A late report arrives while its neighbours are in the log, in windows or in blocks. */
export type Arrival = 'in time' | 'logged' | 'flushed' | 'sealed';

export interface HostReport {
  readonly kind: 'report';
  readonly hostId: string;
  readonly timeMs: number;
  readonly intervalMs?: number | undefined;
  readonly labels?: Labels | undefined;
  readonly metrics: Readonly<Record<string, number>>;
  readonly arrival: Arrival;
}

export interface HostRetirement {
  readonly kind: 'retirement';
  readonly hostId: string;
  readonly timeMs: number;
  readonly arrival: 'in time';
}

export type HostEvent = HostReport | HostRetirement;

export const COMPLETE_KEY = 'agent_source_complete{source="processes"}';

export function programKey(program: string): string {
  return `program_resident_bytes{program="${program}"}`;
}
