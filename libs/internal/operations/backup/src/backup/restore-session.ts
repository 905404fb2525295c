/** Keeps all active brokers in restore mode during a restore. */
import { isReplaced } from '@ringwatch/cluster';
import { setTimeout as delay } from 'node:timers/promises';
import {
  BackupRoutes,
  EXIT,
  Failure,
  plural,
  shortId,
  type BrokerApi,
  type HostRollups,
  type Retention,
  type SystemDescription,
} from '@ringwatch/operator-client';
import { callReplicas, changeBucket, locateReplicas } from '../transfer/replica-client.ts';

/** A broker's lease lasts 60 s; a restarted broker is back in the mode after this time. */
const RENEW_EVERY_MS = 2_000;
const READY_POLL_MS = 200;
const READY_POLLS_MAX = 300;

export class RestoreSession {
  /** One sentence for each part of the backup that could not be stored. */
  readonly gaps = new Set<string>();
  readonly #broker: BrokerApi;
  readonly #brokers: readonly BackupRoutes[];
  readonly #timer: NodeJS.Timeout;
  readonly #openedMs = performance.now();
  #futureMs = 0;
  #renewal: Promise<unknown> = Promise.resolve();

  private constructor(broker: BrokerApi, brokers: readonly BackupRoutes[]) {
    this.#broker = broker;
    this.#brokers = brokers;
    this.#timer = setInterval(() => {
      const renewals = brokers.map((broker) => broker.renewRestoreMode(this.#futureMs));
      this.#renewal = Promise.allSettled([this.#renewal, ...renewals]).then(() => undefined);
    }, RENEW_EVERY_MS);
  }

  /** The caller must {@link close} the session. */
  static async open(broker: BrokerApi, { isShared }: SystemDescription): Promise<RestoreSession> {
    const { members } = await broker.cluster();
    const brokers = broker.reachActive(members).map((one) => new BackupRoutes(one));
    const session = new RestoreSession(broker, brokers);
    for (const member of isShared ? [] : members) {
      if (member.state !== 'down' || isReplaced(member, members)) continue;
      const remedy = 'restore again when it is back, or remove it with ringwatch leave';
      const name = member.name ?? shortId(member.id);
      session.gaps.add(`broker ${name} is down and gets no hourly rollups or blocks; ${remedy}`);
    }
    return session;
  }

  /**
   * Waits until every broker has lifted its limits and applied `documents` (`family/key`).
   * @returns the retention in force then.
   */
  async ready(documents: readonly string[]): Promise<Retention> {
    const awaited = documents.filter((id) => /^(brokers|routes)\//.test(id));
    for (let poll = 1; ; poll++) {
      const states = await Promise.all(this.#brokers.map((broker) => broker.renewRestoreMode()));
      const missing = awaited.filter((id) => states.some((state) => !state.documents.includes(id)));
      if (missing.length === 0 && states.every(({ isReady }) => isReady)) return states[0]?.retention ?? [];
      if (poll === READY_POLLS_MAX) {
        const task = missing.length === 0 ? 'lift their quotas' : `apply ${missing.join(', ')}`;
        const seconds = (READY_POLLS_MAX * READY_POLL_MS) / 1_000;
        throw new Failure(
          `the brokers did not ${task} in ${seconds} s; see ringwatch health`,
          EXIT.unavailable,
        );
      }
      await delay(READY_POLL_MS);
    }
  }

  /** Makes all brokers accept timestamps that are `futureMs` ahead, until the session ends. */
  async acceptFuture(futureMs: number): Promise<void> {
    if (futureMs <= this.#futureMs) return;
    this.#futureMs = futureMs;
    await Promise.all(this.#brokers.map((broker) => broker.renewRestoreMode(futureMs)));
  }

  /** One broker forwards the rollups to every store of their partition. */
  async mergeRollups(rollups: HostRollups): Promise<void> {
    try {
      await this.#brokers[0]?.mergeRollups(rollups);
    } catch (error) {
      if (!(error instanceof Failure) || error.reason !== 'no_packed_history') throw error;
      this.gaps.add('hosts whose route has the layout "raw" get no hourly rollups');
    }
  }

  /** Makes the queries of every replica find the blocks that were listed without passing through the log. */
  async adoptBlocks(): Promise<void> {
    await callReplicas(this.#broker, (replica) => replica.adopt());
  }

  /** Lists a former cluster's blocks in the routes' buckets. {@link adoptBlocks} must follow. */
  async adoptBuckets(log: (line: string) => void, isForced = false): Promise<void> {
    const { buckets } = await locateReplicas(this.#broker);
    if (buckets.length === 0) log('no route names a bucket, so there is nothing to adopt');
    for (const bucket of buckets) {
      const blocks = await changeBucket(this.#broker, bucket, { kind: 'adopt', isForced });
      log(`adopted ${plural(blocks, 'block')} of the bucket "${bucket}"`);
    }
  }

  /** Never rejects: a broker that misses the record only keeps reporting the restored range as expired. */
  async recordCompletion(backupMs: number): Promise<void> {
    const elapsedMs = Math.round(performance.now() - this.#openedMs);
    await Promise.allSettled(this.#brokers.map((broker) => broker.recordRestore(backupMs, elapsedMs)));
  }

  /** Never rejects: a lease that cannot be ended expires. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#renewal;
    await Promise.allSettled(this.#brokers.map((broker) => broker.endRestoreMode()));
    await new BackupRoutes(this.#broker).settleHistory();
  }
}
