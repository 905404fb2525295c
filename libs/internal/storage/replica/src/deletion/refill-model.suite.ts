/** Deletes and refills one host's reports at random, while other writes overtake the refills. */
import { Fault, randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { packValues, schemaOf, toPlain, type Report } from '@ringwatch/metrics';
import { Mask, readEntry, type Tombstone } from '@ringwatch/partition';
import { loadReport } from '../fake.ts';
import { PartitionBench } from '../fake-partition.ts';
import { refillReports } from './refill-reports.ts';

const KEYS = ['a', 'b', 'c'];
const SLOTS = 12;
const STEPS = 300;

type Metrics = Record<string, number>;

export class RefillModel {
  readonly #bench = new PartitionBench();
  readonly #start = Math.floor(this.#bench.now) - SLOTS;
  readonly #expected = new Map<number, Metrics>();
  readonly #random: SeededRandom;
  #nextValue = 0;
  #refilled = 0;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
    const { target } = this.#bench;
    const deleteSeries = async (tombstones: readonly Tombstone[]): Promise<void> => {
      const mask = Mask.of(tombstones, 'h', 'reported') as Mask;
      const kept = target.written.flatMap((report) => mask.report(report) ?? []);
      target.written.splice(0, Infinity, ...kept);
    };
    Object.assign(target, { deleteSeries });
  }

  /** @returns the number of refilled values. @throws at the first violation. */
  async run(): Promise<number> {
    const bench = this.#bench;
    // The latest report stays outside the slots.
    await bench.submit(this.#newReport(this.#start + SLOTS));
    for (let step = 0; step < STEPS; step++) {
      const choice = this.#random.next();
      if (choice < 0.6) await this.#change();
      else if (choice < 0.9) await this.#refill();
      else await bench.clock.advance(randomBelow(this.#random, 200_000));
      await this.#check();
    }
    await bench.close();
    return this.#refilled;
  }

  #pickTime(): number {
    return this.#start + randomBelow(this.#random, SLOTS);
  }

  /** No two reports share a value. */
  #newReport(timestamp: number): Report {
    this.#nextValue++;
    const values = packValues(KEYS.map(() => this.#nextValue));
    return { ...loadReport('h', timestamp), schema: schemaOf(KEYS), values };
  }

  /** An ordinary sender adds nothing to an existing report. */
  async #change(): Promise<void> {
    if (this.#random.next() < 0.3) return this.#delete();
    const report = this.#newReport(this.#pickTime());
    await this.#bench.submit(report);
    if (!this.#expected.has(report.timestamp))
      this.#expected.set(report.timestamp, { ...toPlain(report).metrics });
  }

  async #delete(): Promise<void> {
    const start = this.#pickTime();
    const end = Math.max(start, this.#pickTime());
    const key = KEYS[randomBelow(this.#random, KEYS.length + 1)];
    const selectors =
      key === undefined ? undefined : [[{ name: '__name__', type: '=', value: key } as const]];
    const series = [{ hostIds: ['h'], origin: 'reported', selectors }] as const;
    const range = { startMs: start * 1_000, endMs: end * 1_000 };
    await this.#bench.replica.writer.deleteSeries({
      id: String(this.#random.next()),
      by: '',
      description: '',
      ...range,
      series,
    });
    for (let time = start; time <= end; time++) {
      if (key === undefined) this.#expected.delete(time);
      else Reflect.deleteProperty(this.#expected.get(time) ?? {}, key);
    }
  }

  async #refill(): Promise<void> {
    const { replica, log, target } = this.#bench;
    const times = [...new Set([this.#pickTime(), this.#pickTime(), this.#pickTime()])].sort((a, b) => a - b);
    const backup = times.map((time) => this.#newReport(time));
    const filled = new Map<number, Metrics>();
    const propose = async (entry: Buffer): Promise<number> => {
      const isClaim = readEntry(entry).kind === 'refill-claim';
      target.isFailing = isClaim && this.#random.next() < 0.3;
      if (!isClaim && this.#random.next() < 0.4) await this.#change();
      return log.propose(entry);
    };
    for (const report of backup) {
      const stored = this.#expected.get(report.timestamp);
      if (stored !== undefined) filled.set(report.timestamp, { ...toPlain(report).metrics, ...stored });
    }
    try {
      this.#refilled += await refillReports(
        { replica: replica.reader, log: { propose }, keptMs: Infinity },
        backup,
      );
      for (const [time, metrics] of filled) this.#expected.set(time, metrics);
    } catch (error) {
      if (!(error instanceof Fault) || error.code !== 'unavailable') throw error;
    }
    target.isFailing = false;
  }

  async #check(): Promise<void> {
    const { reports } = await this.#bench.replica.reader.query.range('h', 0, this.#start + SLOTS, SLOTS);
    const found = new Map(reports.map((report) => [report.timestamp, toPlain(report).metrics]));
    for (const time of new Set([...found.keys(), ...this.#expected.keys()])) {
      for (const key of KEYS) {
        const value = found.get(time)?.[key];
        const expected = this.#expected.get(time)?.[key];
        if (value === expected) continue;
        if (value === undefined) throw new Error(`${key} at ${time} is missing`);
        throw new Error(`${key} at ${time} is ${expected === undefined ? 'revived' : 'overwritten'}`);
      }
    }
  }
}
