/**
 * One seeded run. It consists of rounds: writes under faults, then recovery, then a check of convergence.
 *
 * Some rounds begin by restoring Consul from a backup. A restore is detected from the later versions in
 * Redis, so those rounds leave Redis its data. They end with `release`, the operator's remedy for documents
 * that were created after the backup.
 */
import { Fault, randomBelow } from '@ringwatch/kernel';
import type { ConfigStore } from '../config-store.ts';
import { decodeEpoch, type ConfigDocument } from '../document.ts';
import { META_KEY } from '../layout.ts';
import { RINGWATCH } from '../ringwatch-namespace.ts';
import { applyReason, FAMILIES } from './checker.suite.ts';
import { backUp, type SimulatedRedis } from './network.suite.ts';
import { World } from './world.suite.ts';

const ROUNDS = 4;
const STEPS_PER_ROUND = 40;
const STEP_MS_MAX = 600;
const MESSAGES_UNTIL_CRASH_MAX = 30;
/** Longer than the longest backoff and comparison interval, and the readers' polls that follow. */
const RECOVERY_MS = 40_000;
const TOMBSTONE_EXPIRY_MS = 25 * 3_600_000;
const KEYS = {
  'feature-flags': ['a', 'b', 'c'],
  'query-storages': ['s1', 's2'],
  'query-routes': ['t1', 't2', 't3', 't4', 't5', 't6'],
} as const;
const EXPECTED_FAULTS =
  /^(unavailable|aborted)\/|\/(document_missing|version_mismatch|changes_invalid|query_storage_\w+)$/;

type SimulatedFamily = (typeof FAMILIES)[number];
type Acknowledged = Pick<ConfigDocument, 'family' | 'key' | 'version'>;

export interface Outcome {
  readonly violations: readonly string[];
  /** How often each kind of event took place. */
  readonly events: Readonly<Record<string, number>>;
}

export async function simulate(seed: number, redis?: SimulatedRedis): Promise<Outcome> {
  const world = await World.open(seed, redis);
  const run = new Run(world);
  try {
    await run.play();
  } finally {
    await world.close();
  }
  const { checker, crashes, redisFirstReads } = world;
  return { violations: [...checker.violations], events: { ...run.events, crashes, redisFirstReads } };
}

class Run {
  readonly events = { puts: 0, deletes: 0, applies: 0, modeSwitches: 0, restores: 0, emptiedRedis: 0 };
  readonly #world: World;
  readonly #backups: (() => Promise<unknown>)[] = [];
  #inFlight: Promise<void>[] = [];
  #serial = 0;
  #epoch = 1;

  constructor(world: World) {
    this.#world = world;
  }

  async play(): Promise<void> {
    const world = this.#world;
    for (let round = 0; round < ROUNDS && world.checker.violations.size === 0; round++)
      await this.#round(this.#backups.length > 0 && world.random.next() < 0.5);
    if (world.checker.violations.size > 0) return;
    // Purging the tombstones must not bring a document back.
    world.clock.wallOffsetMs += TOMBSTONE_EXPIRY_MS;
    await world.advance(RECOVERY_MS);
    await world.checkConverged();
    await this.#checkEpoch(false);
  }

  async #round(isRestore: boolean): Promise<void> {
    const world = this.#world;
    if (isRestore) {
      await world.pick(this.#backups)();
      this.events.restores++;
    }
    world.isFaulty = true;
    // A short round leaves most of the restored state untouched.
    const steps = isRestore ? randomBelow(world.random, STEPS_PER_ROUND) : STEPS_PER_ROUND;
    for (let step = 0; step < steps; step++) {
      if (world.random.next() < 0.65) this.#request();
      else await this.#injectFault(isRestore);
      await world.advance(randomBelow(world.random, STEP_MS_MAX));
    }
    await world.heal();
    await this.#recover();
    if (isRestore) {
      const { store } = world.pick(world.stores);
      this.#inFlight = FAMILIES.map(async (family) => {
        await store.release(family);
      });
      await this.#recover();
    }
    await world.checkConverged();
    await this.#checkEpoch(isRestore);
  }

  async #checkEpoch(mayChange: boolean): Promise<void> {
    const meta = await this.#world.consul.get(META_KEY);
    const epoch = meta === undefined ? 1 : decodeEpoch(meta);
    if (!mayChange && epoch !== this.#epoch)
      this.#world.checker.violations.add(`epoch changed: from ${this.#epoch} to ${epoch} without a restore`);
    this.#epoch = epoch;
  }

  async #recover(): Promise<void> {
    const finished = Promise.all(this.#inFlight.splice(0));
    await Promise.all([this.#world.advance(RECOVERY_MS), finished]);
  }

  async #injectFault(isRestore: boolean): Promise<void> {
    const world = this.#world;
    const kind = world.random.next();
    const network = world.pick(world.networks);
    if (kind < 0.2) network.isUp.consul = !network.isUp.consul;
    else if (kind < 0.4) network.isUp.redis = !network.isUp.redis;
    else if (kind < 0.65) {
      const victim = world.pick([network, world.pick(world.stores).network]);
      victim.messagesUntilCrash = randomBelow(world.random, MESSAGES_UNTIL_CRASH_MAX);
    } else if (kind < 0.8) this.#backups.push(await backUp(world.consul));
    else if (kind < 0.9) {
      const { family, key, value } = this.#document();
      // An edit of a key that Consul lacks would create an orphan, which only `release` deletes.
      if ((await world.consul.get(RINGWATCH.kvKeyOf(family, key))) !== undefined)
        world.redis.tamper(family, key, JSON.stringify(value));
    } else if (!isRestore) {
      world.emptyRedis();
      this.events.emptiedRedis++;
    }
  }

  #request(): void {
    const world = this.#world;
    const acknowledged = this.#send(world.pick(world.stores).store).then(async (documents) => {
      const entries = await world.entries();
      for (const document of documents) world.checker.checkAcknowledged(entries, document);
    });
    this.#inFlight.push(
      acknowledged.catch((error: unknown) => {
        if (error instanceof Fault && EXPECTED_FAULTS.test(`${error.code}/${error.reason}`)) return;
        world.checker.violations.add(`unexpected error: ${String(error)}`);
      }),
    );
  }

  async #send(store: ConfigStore): Promise<readonly Acknowledged[]> {
    const kind = this.#world.random.next();
    const { family, key, value } = this.#document();
    if (kind < 0.1) {
      await store.mode.set(this.#world.pick(['dual', 'redis-first', 'redis-first'] as const), {
        force: true,
      });
      this.events.modeSwitches++;
      return [];
    }
    if (kind < 0.35) return this.#apply(store);
    const isPut = kind < 0.75;
    const { document } = await (isPut ? store.putJson(family, key, value) : store.delete(family, key));
    this.events[isPut ? 'puts' : 'deletes']++;
    return [document];
  }

  /** Plans and applies a few documents, which fit in one transaction. Some applies prune the routes. */
  async #apply(store: ConfigStore): Promise<readonly Acknowledged[]> {
    const drawn = Array.from({ length: 6 }, () => this.#document());
    const documents = [...new Map(drawn.map((document) => [document.key, document])).values()];
    const prune = this.#world.random.next() < 0.3 ? ['query-routes'] : [];
    const { changes } = await store.plan({ documents, prune, force: true });
    if (changes.length === 0) return [];
    const { applied } = await store.apply({ changes, reason: applyReason(++this.#serial, changes.length) });
    this.events.applies++;
    return applied;
  }

  /** A random document. Its fields are in canonical order. */
  #document(): { family: SimulatedFamily; key: string; value: object } {
    const world = this.#world;
    const family = world.pick([...FAMILIES, 'query-routes'] as const);
    const serial = ++this.#serial;
    const values = {
      'feature-flags': { enabled: true, percentage: serial % 100 },
      'query-storages': { address: `storage-${serial}:8086`, type: 'influxdb' },
      'query-routes': { db: `db${serial}`, storageID: world.pick(KEYS['query-storages']) },
    };
    return { family, key: world.pick<string>(KEYS[family]), value: values[family] };
  }
}
