/**
 * Whether the kernel considers its clock synchronised. Node cannot call adjtimex(2), and the agent's unit
 * forbids the call, so systemd-timedated makes it (org.freedesktop.timedate1(5)).
 */
import { existsSync } from 'node:fs';
import { Fault, type Clock } from '@ringwatch/kernel';
import { NO_READING, type SlowSource } from '../extra/extra-source.ts';
import { readProperty, type Bus, type BusObject } from './system-bus.ts';

/** Each call to a missing or masked service adds lines to the machine's journal. */
export const RETRY_MS = 600_000;
const TIMEDATED: BusObject = {
  destination: 'org.freedesktop.timedate1',
  path: '/org/freedesktop/timedate1',
  interface: 'org.freedesktop.timedate1',
};

/** @param run the machine's `/run`. */
export function clockSyncSource(run: string, bus: Bus, clock: Clock): SlowSource {
  let retryAtMs = Number.NEGATIVE_INFINITY;
  return {
    // timedated exits after 30 idle seconds. A longer period would start it, and log that, for every reading.
    periodMs: 20_000,
    async read() {
      // A container may forbid adjtimex, and timedated then reports an unsynchronised clock.
      if (existsSync(`${run}/systemd/container`) || clock.monotonicMs() < retryAtMs) return NO_READING;
      try {
        const isSynchronised = await readProperty(bus, TIMEDATED, 'NTPSynchronized');
        return { values: new Map([['timex_sync_status', Number(isSynchronised)]]) };
      } catch (error) {
        const isRefused = error instanceof Fault && error.code === 'failed_precondition';
        if (isRefused) retryAtMs = clock.monotonicMs() + RETRY_MS;
        throw error;
      }
    },
  };
}
