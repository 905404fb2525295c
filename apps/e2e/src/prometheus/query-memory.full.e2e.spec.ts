/** Large concurrent queries on a broker that has 1 GiB, and all other settings at their defaults. */
import { stopAll } from '@ringwatch/testing';
import { afterEach, expect, test, vi } from 'vitest';
import { anonymousMibOf, memoryGrowthMib } from '../process-usage.ts';
import { encodeHistogram, encodeHistogramRequest } from './native-histograms.ts';
import { QuerySystem } from './query-system.ts';
import { remoteWrite } from './remote-write.ts';

const MEMORY_MIB = 1_024;
const HISTOGRAMS = 700;
const BUCKETS = 50;
const STEPS = 301;
const STEP_MS = 15_000;
const STEPS_PER_REQUEST = 5;

afterEach(stopAll);
afterEach(() => vi.unstubAllEnvs());

async function writeHistograms(broker: string, startMs: number): Promise<void> {
  const encodeStep = (step: number): Buffer => {
    const counts = Array.from({ length: BUCKETS }, (_, bucket) => (step + 1) * (bucket + 1));
    const timeMs = startMs + step * STEP_MS;
    return encodeHistogram({ timeMs, schema: 3, sum: step, positive: { firstIndex: 0, counts } });
  };
  for (let first = 0; first < STEPS; first += STEPS_PER_REQUEST) {
    const length = Math.min(STEPS_PER_REQUEST, STEPS - first);
    const samples = Array.from({ length }, (_, i) => encodeStep(first + i));
    const series = Array.from({ length: HISTOGRAMS }, (_, i) => ({
      labels: { __name__: 'x', instance: `web-${i % 10}`, path: `/${i}` },
      samples,
    }));
    await remoteWrite(broker, encodeHistogramRequest(series));
  }
}

test(
  'large queries over histograms stay within the memory of a broker',
  { timeout: 280_000 },
  async ({ annotate }) => {
    // As in the launcher, the unit and the image.
    vi.stubEnv('MALLOC_ARENA_MAX', '2');
    vi.stubEnv('MALLOC_MMAP_THRESHOLD_', '262144');
    vi.stubEnv('MALLOC_TRIM_THRESHOLD_', '4194304');
    const system = await QuerySystem.start(16, [`--memory-bytes=${MEMORY_MIB}MiB`]);
    const { pid, http } = system.broker;
    const startMs = STEP_MS * (Math.floor(Date.now() / STEP_MS) - STEPS);
    await writeHistograms(http, startMs);
    const api = await system.api();
    const ask = async (query: string): Promise<string> => {
      const range = { start: `${startMs / 1_000}`, end: `${(startMs + (STEPS - 1) * STEP_MS) / 1_000}` };
      const parameters = new URLSearchParams({ query, ...range, step: `${STEP_MS}ms`, nocache: 'true' });
      const response = await fetch(`${api}/api/v1/query_range?${parameters}`);
      const text = await response.text();
      return response.ok ? 'ok' : `${response.status} ${text}`;
    };
    const askFour = async (query: string): Promise<string[]> => {
      const beforeMib = Math.round(anonymousMibOf(pid));
      const sentMs = performance.now();
      const outcomes = Promise.all(Array.from({ length: 4 }, () => ask(query)));
      const peakMib = beforeMib + Math.round(await memoryGrowthMib(pid, () => outcomes));
      await annotate(
        `${query}: ${beforeMib} to ${peakMib} MiB in ${Math.round(performance.now() - sentMs)} ms`,
      );
      expect(peakMib).toBeLessThan(MEMORY_MIB);
      return outcomes;
    };

    const refusals = await askFour('rate(x[5m])');
    expect(refusals).toContainEqual(expect.stringMatching(/^422 .*--query-memory-bytes-max/));
    for (const refusal of refusals) expect(refusal).toMatch(/^(422|503) .* bytes of memory/);
    expect(await askFour('rate(x{instance="web-1"}[5m])')).toEqual(['ok', 'ok', 'ok', 'ok']);
    expect(await askFour('sum(rate(x[5m]))')).toEqual(['ok', 'ok', 'ok', 'ok']);
    await system.stop();
  },
);
