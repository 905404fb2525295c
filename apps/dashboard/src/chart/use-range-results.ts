/** Polls range queries for the page's time and its compared period. */
import { hasEnded, untilPresent } from '../live/server-clock.ts';
import type { TimeSpan } from '../route.ts';
import { compareSeconds } from './chart-time.ts';
import { earlierSteps, moveForward } from './compared-query.ts';
import type { QueryResult, Steps } from './prometheus-api.ts';
import type { ChartQuery, RangeResults } from './query-lines.ts';
import { lastSeconds, refreshMsFor, stepsWithin } from './query-steps.ts';
import { settle, settleAll } from './settled-queries.ts';
import { usePolled, type Polled } from './use-polled.ts';

export interface RangeQueries {
  /** Identifies the requests of `run`, apart from their times. */
  readonly key: string;
  readonly queries: readonly ChartQuery[];
  /** Returns one result per query. */
  run(steps: Steps, signal: AbortSignal): readonly Promise<QueryResult>[];
  /** The times to show. Without them, the queries cover the last `rangeSeconds`. */
  readonly fixed: TimeSpan | undefined;
  readonly rangeSeconds: number;
  readonly step: number;
  /** The default is one step, between 5 s and 60 s. */
  readonly refreshMs: number | undefined;
}

export interface PolledRanges extends Polled<RangeResults> {
  /** The time that the results cover, or else the requested time. */
  readonly span: TimeSpan;
}

export function useRangeResults(options: RangeQueries): PolledRanges {
  const { key, queries, fixed, rangeSeconds, step, refreshMs } = options;
  const { value: shift } = compareSeconds;
  const polled = usePolled(
    JSON.stringify([key, step, fixed ?? rangeSeconds, shift]),
    async (signal) => {
      const span = untilPresent(fixed ?? lastSeconds(rangeSeconds));
      const steps = stepsWithin(span, step);
      const runEarlier = (seconds: number): Promise<QueryResult>[] =>
        options.run(earlierSteps(steps, seconds), signal).map(async (run) => moveForward(await run, seconds));
      const [results, earlier] = await Promise.all([
        settleAll(options.run(steps, signal)),
        shift ? Promise.all(runEarlier(shift).map(settle)) : undefined,
      ]);
      return { span, steps, queries, results, earlier };
    },
    // The link of a notification can reach into the future.
    hasEnded(fixed) ? undefined : (refreshMs ?? refreshMsFor(step)),
  );
  return { ...polled, span: polled.value?.span ?? fixed ?? lastSeconds(rangeSeconds) };
}
