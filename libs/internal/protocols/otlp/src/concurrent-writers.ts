/**
 * Finds processes that write the same series: replicas with equal resources, and sources whose differences
 * are no labels. A process is identified by its resource, its scope and the start time of its points.
 *
 * 1. Two processes collide if they write a series in one request or in turns, and each began before the
 *    other's latest point. The points of a restarted process never do, in any order.
 * 2. A broker may receive only one of the processes. It therefore reads a few series back. A counter never
 *    falls, so a stored value outside those of the two points around it comes from another process.
 */
import type { Clock } from '@ringwatch/kernel';
import { toMs, type Total } from './point-samples.ts';

const RECORD_LIFETIME_MS = 10 * 60_000;
const RECORD_CHARS_MAX = 16_000_000;
/** Stands for the objects of an entry. */
const ENTRY_CHARS = 400;
/** Applies once the record is half full, so that the rest of it covers many senders. */
const NEW_SERIES_PER_REQUEST_MAX = 10;
const WRITERS_PER_SERIES_MAX = 4;
/** The least time between the reads of series that are not known to collide. */
const READ_INTERVAL_MS = 1_000;
const SUSPECTS_MAX = 100;
const NAME_CHARS_MAX = 100;
const EQUAL_SOURCES = 'give each process its own service.instance.id (in OTEL_RESOURCE_ATTRIBUTES)';
const OTHER_SOURCES =
  `${EQUAL_SOURCES}, add an attribute in which their resources differ to promoteResourceAttributes, or ` +
  'rename the metric if only their scopes differ';

export interface Collision {
  readonly metric: string;
  /** Names the remedy. */
  readonly detail: string;
}

/** The part of a series between two points of one process: `afterMs` < timestamp <= `untilMs`. */
export interface SeriesRange {
  readonly hostId: string;
  readonly key: string;
  readonly afterMs: number;
  readonly untilMs: number;
}

/** Returns the stored values of a range. It returns none if they cannot be read quickly. */
export type ReadValues = (range: SeriesRange) => Promise<readonly number[]>;

interface Step extends SeriesRange {
  readonly lowest: number;
  readonly highest: number;
}

interface Writer {
  readonly sourceId: string;
  readonly startNs: bigint;
  /** The start time, or else the time of the first point. */
  readonly beganMs: number;
  /** The time and the value of the newest point. */
  timeMs: number;
  value: number;
  /** The number of the latest request. */
  request: number;
}

export class ConcurrentWriters {
  #record = new WriterRecord();
  #clearedAtMs = -Infinity;
  #readAtMs = -Infinity;
  #reads = 0;
  /** The series in which a read has found another process, and when. They are read with each request. */
  readonly #suspects = new Map<string, number>();

  constructor(
    private readonly clock: Pick<Clock, 'monotonicMs'>,
    private readonly readValues: ReadValues,
  ) {}

  /**
   * Returns the first collision of a request.
   * @param isAccepted false if samples were refused. Their sender may lack the right to write the series, so
   *   the request is not compared with others.
   */
  async find(totals: readonly Total[], isAccepted: boolean): Promise<Collision | undefined> {
    const nowMs = this.clock.monotonicMs();
    if (nowMs - this.#clearedAtMs >= RECORD_LIFETIME_MS) this.#clear(nowMs);
    const { collision, steps } = (isAccepted ? this.#record : new WriterRecord()).add(totals);
    if (collision !== undefined) return collision;
    const step = isAccepted ? this.#selectStep(steps, nowMs) : undefined;
    if (step === undefined) return undefined;
    const values = await this.readValues(step);
    if (!values.some((value) => value < step.lowest || value > step.highest)) return undefined;
    if (this.#suspects.size < SUSPECTS_MAX || this.#suspects.has(step.key))
      this.#suspects.set(step.key, nowMs);
    return describeCollision(step.key, EQUAL_SOURCES);
  }

  #selectStep(steps: readonly Step[], nowMs: number): Step | undefined {
    const suspect = steps.find(({ key }) => this.#suspects.has(key));
    if (suspect !== undefined) return suspect;
    if (steps.length === 0 || nowMs - this.#readAtMs < READ_INTERVAL_MS) return undefined;
    this.#readAtMs = nowMs;
    this.#reads++;
    return steps[this.#reads % steps.length];
  }

  #clear(nowMs: number): void {
    this.#record = new WriterRecord();
    this.#clearedAtMs = nowMs;
    for (const [key, foundMs] of this.#suspects)
      if (nowMs - foundMs >= RECORD_LIFETIME_MS) this.#suspects.delete(key);
  }
}

class WriterRecord {
  readonly #series = new Map<string, Writer[]>();
  #chars = 0;
  #request = 0;
  #sizeBeforeRequest = 0;

  add(totals: readonly Total[]): { collision: Collision | undefined; steps: Step[] } {
    this.#request++;
    this.#sizeBeforeRequest = this.#series.size;
    const steps: Step[] = [];
    let collision: Collision | undefined;
    for (const total of totals) {
      const writers = this.#series.get(total.key) ?? this.#register(total.key);
      if (writers === undefined) continue;
      const own = writers.find(
        ({ sourceId, startNs }) => sourceId === total.sourceId && startNs === total.startNs,
      );
      const since = own?.request ?? this.#request;
      const beganMs = own?.beganMs ?? (toMs(total.startNs) || total.timeMs);
      const rival = writers.find(
        (other) => other !== own && other.request >= since && overlaps(other, beganMs, total.timeMs),
      );
      if (rival !== undefined)
        collision ??= describeCollision(
          total.key,
          rival.sourceId === total.sourceId ? EQUAL_SOURCES : OTHER_SOURCES,
        );
      if (own === undefined) this.#addWriter(writers, total, beganMs);
      else this.#advance(own, total, steps);
    }
    return { collision, steps };
  }

  /** Returns undefined if the record has no capacity for the series. */
  #register(key: string): Writer[] | undefined {
    const hasShare = this.#series.size - this.#sizeBeforeRequest < NEW_SERIES_PER_REQUEST_MAX;
    if (this.#chars >= (hasShare ? RECORD_CHARS_MAX : RECORD_CHARS_MAX / 2)) return undefined;
    this.#chars += key.length + ENTRY_CHARS;
    const writers: Writer[] = [];
    this.#series.set(key, writers);
    return writers;
  }

  /** The earlier writers stay, so that their next turn is recognised among any number of replicas. */
  #addWriter(writers: Writer[], { sourceId, startNs, timeMs, value }: Total, beganMs: number): void {
    if (writers.length === WRITERS_PER_SERIES_MAX) writers.pop();
    writers.push({ sourceId, startNs, beganMs, timeMs, value, request: this.#request });
  }

  #advance(writer: Writer, { hostId, key, timeMs, value, isCounting }: Total, steps: Step[]): void {
    writer.request = this.#request;
    if (timeMs <= writer.timeMs) return;
    if (isCounting && value >= writer.value)
      steps.push({
        hostId,
        key,
        afterMs: writer.timeMs,
        untilMs: timeMs,
        lowest: writer.value,
        highest: value,
      });
    writer.timeMs = timeMs;
    writer.value = value;
  }
}

function overlaps(writer: Writer, beganMs: number, timeMs: number): boolean {
  return beganMs < writer.timeMs && writer.beganMs < timeMs;
}

/** Deltas are no remedy: an SDK that prefers them still exports the totals of its up-down counters. */
function describeCollision(key: string, remedy: string): Collision {
  const [metric = ''] = key.slice(0, NAME_CHARS_MAX).split('{');
  const detail =
    `several processes write the same series of ${metric} at the same time, so their values are ` +
    `mixed; ${remedy}`;
  return { metric, detail };
}
