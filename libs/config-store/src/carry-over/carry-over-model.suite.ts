/**
 * A seeded model of one installation that changes between the embedded store and Consul. Its faults are a
 * crash before or after any write, a wiped Consul, and runs that keep no record.
 *
 * 1. A reader of Consul sees none of a copy, or all of it with each document's history.
 * 2. Access rules that were replaced never return to force. The exception is a Consul that was left and
 *    still has its earlier rules: config-sync overwrites nothing, and warns.
 * 3. A start changes no document that a reader of Consul could see.
 * 4. Embedded documents that Consul has never had cause a warning.
 */
import { EmbeddedConsul, type KvStore } from '@ringwatch/consul-client';
import { Fault, randomBelow, silentLogger as logger } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { ConfigWriter } from '../config-writer.ts';
import { DocumentTable } from '../document-table.ts';
import { idOf, type ConfigDocument } from '../document.ts';
import { ALL_FAMILIES } from '../families.ts';
import { isAhead, nextEpoch } from '../relay/rollback.ts';
import { RINGWATCH } from '../ringwatch-namespace.ts';
import { SimulatedClock } from '../simulation/clock.suite.ts';
import { SourceOfTruth } from '../source-of-truth.ts';
import { formatVersion } from '../version.ts';
import type { CarryOverPhase } from './carry-over-record.ts';
import { CarryOver } from './carry-over.ts';
import { readContents } from './embedded-contents.ts';
import { returnToEmbedded } from './return-to-embedded.ts';

const STEPS = 14;
const KEYS = ['a', 'b', 'c'];

export class Installation {
  readonly violations: string[] = [];
  readonly events = { copies: 0, resumedCopies: 0, crashes: 0, warnings: 0, returns: 0, wipes: 0 };
  readonly #random: SeededRandom;
  readonly #clock = new SimulatedClock();
  readonly #snapshot = new DocumentTable(RINGWATCH.families);
  readonly #embedded: KvStore;
  #consul: KvStore;
  #phase: CarryOverPhase | undefined;
  /** The latest access rules. */
  #rules: string | undefined;
  /** True if the embedded store has been used since Consul last was. */
  #hasLeftConsul = false;
  #writes = 0;
  /** The writes that may still succeed before the process crashes. */
  #writesLeft = Infinity;
  #end = new AbortController();
  #isOnConsul = false;

  readonly #record = {
    read: () => Promise.resolve(this.#phase),
    write: (phase: CarryOverPhase | undefined) => this.#write(async () => void (this.#phase = phase)),
  };

  constructor(seed: number, embedded: KvStore, consul: KvStore) {
    this.#random = new SeededRandom(seed);
    this.#embedded = embedded;
    this.#consul = consul;
  }

  async run(): Promise<void> {
    await this.#serve(this.#embedded, 8);
    for (let step = 0; step < STEPS; step++) {
      const choice = this.#below(20);
      this.#end = new AbortController();
      this.#writesLeft = this.#below(2) === 0 ? this.#below(8) : Infinity;
      if (choice < 11) await this.#startWithConsul();
      else if (choice < 15) await this.#startEmbedded();
      else if (choice < 18) await this.#wipeConsul();
      else if (this.#phase === undefined) await this.#serve(this.#consul, 3);
    }
  }

  #below(limit: number): number {
    return randomBelow(this.#random, limit);
  }

  async #wipeConsul(): Promise<void> {
    this.#consul = await EmbeddedConsul.open();
    this.#hasLeftConsul = false;
    this.events.wipes++;
  }

  async #startEmbedded(): Promise<void> {
    // Without a record, a return from Consul cannot be detected.
    if (this.#isOnConsul && this.#phase !== 'done' && this.#phase !== 'unmerged') return;
    if (this.#isOnConsul) this.events.returns++;
    const options = { snapshot: this.#snapshot.documents, record: this.#record, clock: this.#clock, logger };
    await returnToEmbedded({ ...options, embedded: this.#crashing(this.#embedded) }).catch(() => undefined);
    if (!this.#end.signal.aborted) await this.#serve(this.#embedded, 3);
  }

  async #startWithConsul(): Promise<void> {
    const before = await readContents(this.#consul);
    const wasCopying = this.#phase === 'copying';
    const wasDone = this.#phase === 'done';
    const carryOver = new CarryOver({
      consul: this.#crashing(this.#consul, before.epoch === undefined),
      readEmbedded: () => readContents(this.#embedded),
      snapshot: this.#snapshot.documents,
      record: this.#record,
      clock: this.#clock,
      logger,
    });
    await carryOver.run(this.#end.signal);
    const after = await readContents(this.#consul);
    if (before.epoch !== undefined && JSON.stringify(before) !== JSON.stringify(after))
      this.violations.push('a start changed a Consul that was in use');
    if (before.epoch === undefined && after.epoch !== undefined)
      this.events[wasCopying ? 'resumedCopies' : 'copies']++;
    if (this.#end.signal.aborted) return;
    if (carryOver.problem !== undefined) this.events.warnings++;
    const known = new Set(after.documents.map(idOf));
    const { documents } = await readContents(this.#embedded);
    const isHidden = documents.some((document) => document.text !== undefined && !known.has(idOf(document)));
    if (isHidden && !wasDone && carryOver.problem === undefined)
      this.violations.push('documents are hidden silently');
    const rules = after.documents.find(({ family }) => family === 'access')?.text;
    if (
      this.#hasLeftConsul &&
      rules !== undefined &&
      rules !== this.#rules &&
      carryOver.problem === undefined
    )
      this.violations.push('earlier access rules return silently');
    await this.#serve(this.#consul, 3);
  }

  /** Fails the process before or after the write, once its budget is used. */
  async #write<T>(write: () => Promise<T>): Promise<T> {
    if (this.#writesLeft-- > 0) return write();
    if (!this.#end.signal.aborted && this.#below(2) === 0) await write();
    this.events.crashes++;
    this.#end.abort();
    throw new Fault('unavailable', 'the process crashed');
  }

  #crashing(kv: KvStore, checksCopy = false): KvStore {
    const write = <T>(call: () => Promise<T>): Promise<T> =>
      this.#write(async () => {
        const result = await call();
        if (checksCopy) await this.#checkCopy();
        return result;
      });
    return {
      get: (key) => kv.get(key),
      list: (prefix) => kv.list(prefix),
      put: (key, value, options) => write(() => kv.put(key, value, options)),
      delete: (key, options) => write(() => kv.delete(key, options)),
      transact: (operations) => write(() => kv.transact(operations)),
    };
  }

  async #checkCopy(): Promise<void> {
    const copied = await readContents(this.#consul);
    if (copied.epoch === undefined) return;
    const original = await readContents(this.#embedded);
    if (copied.epoch <= (original.epoch ?? 0))
      this.violations.push('the copy does not supersede the original');
    const histories = await Promise.all([describeHistories(this.#consul), describeHistories(this.#embedded)]);
    if (histories[0] !== histories[1]) this.violations.push('a visible copy differs from the original');
  }

  /** Runs config-sync on a store: it starts an epoch if needed, writes, and saves its snapshot. */
  async #serve(store: KvStore, writeCount: number): Promise<void> {
    this.#isOnConsul = store === this.#consul;
    const authority = new SourceOfTruth(store);
    const documents = await this.#relay(store);
    const rules = documents.find(({ family }) => family === 'access')?.text;
    if (this.#isOnConsul && this.#hasLeftConsul) this.#rules = rules ?? this.#rules;
    this.#hasLeftConsul = !this.#isOnConsul && (await readContents(this.#consul)).epoch !== undefined;
    if (rules !== undefined && rules !== this.#rules)
      this.violations.push('replaced access rules are in force again');
    const writer = new ConfigWriter({ authority, clock: this.#clock });
    for (let count = this.#below(writeCount + 1); count > 0; count--) await this.#change(writer);
    const current = await this.#relay(store);
    for (const family of ALL_FAMILIES)
      this.#snapshot.update(
        family,
        current.filter((document) => document.family === family),
        'authority',
      );
  }

  /** Starts an epoch if the snapshot is ahead of the store, and returns the store's documents. */
  async #relay(store: KvStore): Promise<readonly ConfigDocument[]> {
    const { epoch, documents } = await readContents(store);
    const seen = this.#snapshot.documents;
    if (!isAhead(seen, viewsOf(documents), epoch, this.#clock.nowMs())) return documents;
    await new SourceOfTruth(store).raiseEpoch(nextEpoch(seen, epoch));
    return (await readContents(store)).documents;
  }

  async #change(writer: ConfigWriter): Promise<void> {
    const key = KEYS[this.#below(KEYS.length)] ?? '';
    const options = { by: 'operator', reason: `change ${++this.#writes}` };
    const choice = this.#below(5);
    if (choice === 0) {
      const roles = { [`r${this.#writes}`]: ['read'] };
      const { document } = await writer.put('access', 'rules', { version: 1, roles, tokens: {} }, options);
      this.#rules = document.text;
    } else if (choice === 1) await writer.delete('feature-flags', key, options).catch(() => undefined);
    else if (choice === 2) await writer.put('dashboards', key, { title: options.reason, rows: [] }, options);
    else await writer.put('feature-flags', key, { enabled: this.#below(2) === 0 }, options);
  }
}

function viewsOf(documents: readonly ConfigDocument[]): Parameters<typeof isAhead>[1] {
  return ALL_FAMILIES.map((family) => ({
    family,
    documents: new Map(documents.filter((one) => one.family === family).map((one) => [one.key, one])),
    unreadable: new Map(),
  }));
}

/** The documents with their histories. Versions differ between stores, so only their order is included. */
export async function describeHistories(kv: KvStore): Promise<string> {
  const sourceOfTruth = new SourceOfTruth(kv);
  const { documents } = await readContents(kv);
  const described = documents.map(async ({ family, key, version, text, atMs, by }) => {
    const history = await sourceOfTruth.history(family, key);
    const versions = history.map((record, at) => ({
      ...record,
      version: {
        isCurrent: formatVersion(record.version) === formatVersion(version),
        isOrdered: record.version.index > (history[at + 1]?.version.index ?? 0),
      },
    }));
    return { family, key, text, atMs, by, versions };
  });
  return JSON.stringify(await Promise.all(described));
}
