/** Loads a host's reports of the period that its charts are compared with. */
import { compareSeconds } from '../chart/chart-time.ts';
import { usePolled } from '../chart/use-polled.ts';
import type { TimeSpan } from '../route.ts';
import { backfill, pagesUntil } from './backfill.ts';
import type { PastState } from './chart-data.ts';
import { stepFor } from './chart-step.ts';
import { ColumnReader, statedInterval, usualInterval } from './column-reader.ts';
import { HostWindow } from './host-window.ts';

export interface EarlierReports {
  readonly reader: ColumnReader;
  /** How much earlier the reports are. */
  readonly seconds: number;
  readonly missing: readonly string[];
}

/** The reports are loaded this far ahead of a live span, as a share of its length, and again after that. */
const AHEAD_SHARE = 0.25;

export function useEarlierReports(
  hostId: string,
  span: TimeSpan,
  live: HostWindow,
): { earlier: EarlierReports | undefined; past: PastState } {
  const { value: seconds } = compareSeconds;
  const length = Math.round(span.end - span.start);
  const ahead = length * AHEAD_SHARE;
  const isWanted = seconds !== undefined && span.start > seconds;
  const { value, problem } = usePolled(
    isWanted ? `${seconds} ${length} ${Math.floor(span.end / ahead)}` : '',
    async (signal): Promise<EarlierReports | undefined> => {
      if (!isWanted) return undefined;
      const window = new HostWindow(stepFor(span));
      const interval = (): number => Math.max(statedInterval(live), usualInterval(window.times));
      const pages = pagesUntil(hostId, span.end + ahead - seconds, { stepSeconds: window.stepSeconds });
      const start = Math.max(0, span.start - ahead - seconds);
      const { missing } = await backfill(pages, start, signal, (reports) => window.merge(reports));
      return { reader: new ColumnReader(window, interval, live), seconds, missing };
    },
    undefined,
  );
  const earlier = value?.seconds === seconds ? value : undefined;
  const past: PastState = problem
    ? { state: 'failed', problem }
    : { state: 'ready', missing: earlier?.missing ?? [] };
  return { earlier, past };
}
