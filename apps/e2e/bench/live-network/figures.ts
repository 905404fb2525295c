/** Computes the figures of one viewer from its recording. */
import type { Arrival, Recording } from './page.ts';

const SAMPLE_EVERY_MS = 10;

export interface RangeMs {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Samples the age of each host's newest report. The age includes the time between two reports. */
export function sampleAges({ arrivals }: Recording, { fromMs, toMs }: RangeMs): number[] {
  const newestMs = new Map<string, number>();
  const ages: number[] = [];
  let next = 0;
  for (let nowMs = fromMs; nowMs < toMs; nowMs += SAMPLE_EVERY_MS) {
    for (; (arrivals[next]?.arrivedMs ?? Infinity) <= nowMs; next++) {
      const { host, createdMs } = arrivals[next] as Arrival;
      newestMs.set(host, Math.max(createdMs, newestMs.get(host) ?? 0));
    }
    for (const createdMs of newestMs.values()) ages.push(nowMs - createdMs);
  }
  return ages;
}

/** Returns the time from the creation of each report to its arrival. */
export function listLatencies({ arrivals }: Recording, { fromMs, toMs }: RangeMs): number[] {
  const measured = arrivals.filter(({ createdMs }) => createdMs >= fromMs && createdMs < toMs);
  return measured.map(({ createdMs, arrivedMs }) => arrivedMs - createdMs);
}

/** @throws unless the viewer has received each of the `sent` reports exactly once. */
export function checkDelivery({ arrivals, workload, transport }: Recording, sent: number): void {
  const distinct = new Set(arrivals.map(({ host, createdMs }) => `${host} ${createdMs}`)).size;
  if (distinct === sent && arrivals.length === sent) return;
  throw new Error(
    `a ${transport} viewer of "${workload}" got ${arrivals.length} reports (${distinct} distinct) of ${sent}`,
  );
}
