/** Logs each costly query with its client, text, range and cost. */
import type { Range } from '@ringwatch/contracts';
import { SharedSlots, UNKNOWN_CLIENT, type Clock, type Fault, type Logger } from '@ringwatch/kernel';
import { QUERY_LIMIT, QUERY_TIMEOUT } from '../runtime/query-limits.ts';
import type { QueryCost } from '../sources/source-context.ts';

export interface FinishedQuery {
  readonly kind: string;
  readonly request: object;
  readonly durationMs: number;
  /** Undefined if the query's thread has failed, or if the kind of query counts nothing. */
  readonly cost?: QueryCost | undefined;
  readonly fault: Fault | undefined;
}

/** The fields of all kinds of request that the log reads. `range` and `at` are in seconds. */
interface RequestFields {
  readonly client?: string;
  readonly kind?: string;
  readonly expression?: string;
  readonly startMs?: number;
  readonly endMs?: number;
  readonly timeMs?: number;
  readonly stepMs?: number;
  readonly stepSeconds?: number;
  readonly steps?: { readonly seconds: number };
  readonly range?: Range;
  readonly at?: number;
  readonly when?:
    | { readonly $case: 'at'; readonly value: number }
    | { readonly $case: 'range'; readonly value: Range };
}

/** These fields make up the text of a query that has no expression. */
const SELECTING_FIELDS = new Set([
  'selectors',
  'name',
  'expr',
  'metric',
  'metrics',
  'function',
  'by',
  'hostId',
  'hostIds',
  'labels',
]);
const WINDOW_MS = 60_000;
const LINES_PER_WINDOW_MAX = 60;
const TEXT_LENGTH_MAX = 2_048;
const NAME_LENGTH_MAX = 300;

export class SlowQueryLog {
  #lines = new SharedSlots(LINES_PER_WINDOW_MAX);
  #windowEndMs = -Infinity;
  #suppressed = 0;

  /** @param thresholdMs 0 turns the log off. */
  constructor(
    private readonly thresholdMs: number,
    private readonly logger: Logger,
    private readonly clock: Clock,
  ) {}

  readonly record = (finished: FinishedQuery): void => {
    const { request, durationMs, cost, fault } = finished;
    const exceedsLimit = fault?.reason === QUERY_LIMIT || fault?.reason === QUERY_TIMEOUT;
    if (this.thresholdMs === 0 || (durationMs < this.thresholdMs && !exceedsLimit)) return;
    const description = describeQuery(finished);
    if (!this.#acquireLine(description.client)) {
      this.#suppressed++;
      return;
    }
    const line = {
      ...description,
      ...describeRange(request),
      durationMs: Math.round(durationMs),
      ...cost,
      outcome: fault?.reason ?? 'ok',
      ...(this.#suppressed > 0 && { suppressed: this.#suppressed }),
    };
    this.#suppressed = 0;
    this.logger.info(line, 'slow query');
  };

  #acquireLine(client: string): boolean {
    const nowMs = this.clock.monotonicMs();
    if (nowMs >= this.#windowEndMs) {
      this.#windowEndMs = nowMs + WINDOW_MS;
      this.#lines = new SharedSlots(LINES_PER_WINDOW_MAX);
    }
    if (!this.#lines.admits(client)) return false;
    this.#lines.acquire(client);
    return true;
  }
}

/** Returns the client, the kind and the text of a query, each of bounded length. */
export function describeQuery({ kind, request }: FinishedQuery): Record<'client' | 'kind' | 'query', string> {
  const fields = request as RequestFields;
  return {
    client: shorten(fields.client ?? UNKNOWN_CLIENT, NAME_LENGTH_MAX),
    kind: kind === 'prometheus' ? shorten(fields.kind ?? '', NAME_LENGTH_MAX) : kind,
    query: shorten(fields.expression || formatSelection(request), TEXT_LENGTH_MAX),
  };
}

function formatSelection(request: object): string {
  const selecting = Object.entries(request).filter(
    ([name, value]) => SELECTING_FIELDS.has(name) && !isEmpty(value),
  );
  return JSON.stringify(Object.fromEntries(selecting));
}

function isEmpty(value: string | object | undefined): boolean {
  return typeof value === 'object' ? Object.keys(value).length === 0 : !value;
}

function describeRange(request: RequestFields): object {
  const { when } = request;
  const range = when?.$case === 'range' ? when.value : request.range;
  const at = when?.$case === 'at' ? when.value : request.at;
  const stepMs = request.stepMs ?? toMs(request.steps?.seconds ?? request.stepSeconds);
  return {
    start: formatTime(request.startMs ?? toMs(range?.start)),
    end: formatTime(request.endMs ?? request.timeMs ?? toMs(range?.end ?? at)),
    stepMs: stepMs || undefined,
  };
}

function toMs(seconds: number | undefined): number | undefined {
  return seconds === undefined ? undefined : seconds * 1_000;
}

/** Unlike `toISOString`, `toJSON` accepts the invalid time of a refused query. */
function formatTime(timeMs: number | undefined): string | undefined {
  return timeMs === undefined ? undefined : new Date(timeMs).toJSON();
}

function shorten(text: string, lengthMax: number): string {
  return text.length > lengthMax ? `${text.slice(0, lengthMax)}…` : text;
}
