/** Describes holds on deletion. */
import { HOLD_MS } from '@ringwatch/kernel';
import type { BrokerClock, BrokerEvidence } from './evidence.ts';

const CONFIRM = 'ringwatch clock confirm YYYY-MM-DD';

/** Returns a line for each broker that holds deletion, and the remedy. */
export function formatHolds(
  clocks: readonly { readonly broker: string; readonly clock?: BrokerClock | undefined }[],
): string {
  const lines = clocks.flatMap(({ broker, clock }) => {
    if (!clock?.hold) return [];
    const { remainingMs } = clock.hold;
    const deadline = formatTime(clock.timeMs + remainingMs);
    return `${broker}: deletion is held for ${formatHours(remainingMs)}, until ${deadline} by its clock\n`;
  });
  if (lines.length === 0) return '';
  return `${lines.join('')}Correct a wrong clock before then, or run: ${CONFIRM}\n`;
}

/** Returns one line for all brokers that hold deletion, with the earliest deadline. */
export function summarizeHolds(brokers: readonly BrokerEvidence[]): string[] {
  const holds = brokers.flatMap(({ name, clock }) => (clock?.hold ? [{ name, ...clock.hold }] : []));
  if (holds.length === 0) return [];
  const names = holds.map(({ name }) => name).join(', ');
  const remaining = formatHours(Math.min(...holds.map(({ remainingMs }) => remainingMs)));
  return [
    `deletion is held on ${names} after downtime or a clock jump, for another ${remaining}; ` +
      `correct a wrong clock, or run: ${CONFIRM}`,
  ];
}

/** Omits a jump that is as short as an overnight stop. */
export function describeLongHolds(brokers: readonly BrokerEvidence[]): string[] {
  const long = brokers.filter(({ clock }) => clock?.hold && clock.timeMs - clock.guardedMs > HOLD_MS);
  return long.map(({ name, clock }) => formatHolds([{ broker: name, clock }]).trimEnd());
}

export function formatTime(timeMs: number): string {
  return new Date(timeMs).toISOString().replace(/\.\d+/, '');
}

function formatHours(durationMs: number): string {
  const minutes = Math.floor(durationMs / 60_000);
  return `${Math.floor(minutes / 60)}h${minutes % 60}m`;
}
