/**
 * Generates load on one server with a fixed number of requests in flight, never two for the same hosts.
 * Measurement starts after a warm-up.
 */
import { readFileSync } from 'node:fs';
import { METRICS, REPORTS_PER_REQUEST, type ReportRequest } from './samples.ts';

/** A connection to a server. `send` resolves when the server has acknowledged all reports of the request. */
export interface Connection {
  send(request: ReportRequest): Promise<void>;
  close(): void;
}

export interface LoadOptions {
  readonly inFlight: number;
  /** Reports to acknowledge before measurement starts. */
  readonly warmUpReports: number;
  /** The total of acknowledged reports at which the load ends. */
  readonly reports: number;
  /** The load also ends after this much measured time. */
  readonly secondsMax: number;
  /** The server's processes by name, whose CPU time is counted. */
  readonly pids: Readonly<Record<string, number>>;
}

export interface LoadFigures {
  readonly reportsPerSecond: number;
  /** Median acknowledgement latency. */
  readonly p50Ms: number;
  /** CPU time of each process per sample, microseconds. */
  readonly cpuMicros: Readonly<Record<string, number>>;
}

interface Moment {
  readonly nowMs: number;
  readonly acknowledged: number;
  readonly cpuMs: readonly number[];
}

/**
 * Sends `requests` repeatedly.
 * @throws the errors of {@link Connection.send}.
 */
export async function offerLoad(
  connection: Connection,
  requests: readonly ReportRequest[],
  { inFlight, warmUpReports, reports, secondsMax, pids }: LoadOptions,
): Promise<LoadFigures> {
  const free = requests.map((request) => ({ request, timeMs: 0 }));
  const tookMs: number[] = [];
  const counted: { from?: Moment; until?: Moment } = {};
  let acknowledged = 0;
  const moment = (): Moment => {
    return { nowMs: performance.now(), acknowledged, cpuMs: Object.values(pids).map(cpuMsOf) };
  };
  const count = (sentMs: number): void => {
    acknowledged += REPORTS_PER_REQUEST;
    const nowMs = performance.now();
    if (counted.from !== undefined) tookMs.push(nowMs - sentMs);
    else if (acknowledged >= warmUpReports) counted.from = moment();
    const fromMs = counted.from?.nowMs ?? nowMs;
    if (acknowledged >= reports || nowMs - fromMs >= secondsMax * 1_000) counted.until ??= moment();
  };
  const sendInTurn = async (): Promise<void> => {
    while (counted.until === undefined) {
      const next = free.shift();
      if (next === undefined)
        throw new Error(`${inFlight} requests in flight need more than ${requests.length} prepared`);
      // Never repeat a timestamp.
      next.timeMs = Math.max(next.timeMs + 1, Date.now());
      next.request.advance(next.timeMs);
      const sentMs = performance.now();
      await connection.send(next.request);
      free.push(next);
      count(sentMs);
    }
  };
  await Promise.all(Array.from({ length: inFlight }, sendInTurn));
  return figuresOf(counted.from as Moment, counted.until as Moment, tookMs, Object.keys(pids));
}

function figuresOf(from: Moment, until: Moment, tookMs: number[], names: readonly string[]): LoadFigures {
  const reports = until.acknowledged - from.acknowledged;
  const cpuMicros = names.map((name, i) => {
    const usedMs = (until.cpuMs[i] as number) - (from.cpuMs[i] as number);
    return [name, (usedMs * 1_000) / (reports * METRICS)];
  });
  return {
    reportsPerSecond: (reports / (until.nowMs - from.nowMs)) * 1_000,
    p50Ms: median(tookMs),
    cpuMicros: Object.fromEntries(cpuMicros) as Record<string, number>,
  };
}

export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN;
}

/** The unit of CPU time in `/proc`, on every Linux that Node supports. */
const TICK_MS = 10;
/** Field indexes after the program name, which may contain spaces and ends at the last parenthesis. */
const FIELD = { user: 11, system: 12 } as const;

/** CPU time that a process has used so far, all threads, user and system. Source: proc_pid_stat(5). */
function cpuMsOf(pid: number): number {
  const text = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[FIELD.user]) + Number(fields[FIELD.system])) * TICK_MS;
}
