/** A client of the block routes of one replica of a partition. */
import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import type { BrokerResponses } from '@ringwatch/contracts/internal/http';
import type { ByteRange, LiveBlock } from '@ringwatch/history-blocks';
import {
  EXIT,
  Failure,
  logProgress,
  shortId,
  showProgress,
  type BrokerApi,
} from '@ringwatch/operator-client';

/** The most bytes that a broker reads or receives at once. */
export const PIECE_BYTES = 1024 * 1024;
/** A listing, an import and an adoption take longer with the size of the partition. */
const TIMEOUT_MS = { piece: 60_000, partition: 900_000 };
const RETRY_MS = 2_000;
/** A restarting broker is awaited for a minute, and a deletion for two flushes of the default window. */
const ATTEMPTS_MAX = { outage: 30, deletion: 600 };

export type Listing = Omit<BrokerResponses['listBlocks'], 'blocks'> & {
  readonly blocks: readonly LiveBlock[];
};

interface BucketChange {
  readonly kind: 'adopt' | 'release';
  readonly isForced?: boolean;
}

export interface ClusterReplicas {
  readonly clusterId: string;
  /** The shared buckets that the routes name. */
  readonly buckets: readonly string[];
  /** By partition. The oldest member is first, so that consecutive backups read the same blocks. */
  readonly replicas: readonly (readonly ReplicaClient[])[];
}

export class ReplicaClient {
  readonly #path: string;

  constructor(
    private readonly broker: BrokerApi,
    partition: number,
    readonly name: string,
    readonly isDown: boolean,
    /** Unlike the name, it is known from the member's first start on. */
    readonly memberId: string,
  ) {
    this.#path = `backup/partitions/${partition}`;
  }

  async list(): Promise<Listing> {
    return (await this.#request('GET', 'blocks')) as Listing;
  }

  read(name: string, { offset, size }: ByteRange): Promise<Uint8Array> {
    const path = `${this.#path}/bytes?name=${encodeURIComponent(name)}&offset=${offset}&size=${size}`;
    return this.broker.download(path, TIMEOUT_MS.piece);
  }

  /** Uploads a block without tombstones. @returns false if the replica already has it. */
  async import(block: LiveBlock, pieces: AsyncIterable<Uint8Array>): Promise<boolean> {
    const { digest, lifetimeSeconds, isRolledUp } = block;
    const found = await this.#request('GET', `digests?digest=${digest}&lifetimeSeconds=${lifetimeSeconds}`);
    if ((found as BrokerResponses['findBlock']).isListed) return false;
    const upload = randomUUID();
    let offset = 0;
    for await (const value of pieces) {
      const path = `backup/uploads/${upload}?offset=${offset}`;
      await this.broker.request('PUT', path, { headers: {}, value }, TIMEOUT_MS.piece);
      offset += value.length;
    }
    await this.#request('POST', 'blocks', { upload, isRolledUp });
    return true;
  }

  async prepare(): Promise<BrokerResponses['prepareRestore']> {
    return (await this.#request('POST', 'prepare')) as BrokerResponses['prepareRestore'];
  }

  async refill(block: Buffer): Promise<BrokerResponses['refillReports']> {
    return (await this.#request('POST', 'refills', block)) as BrokerResponses['refillReports'];
  }

  async listPasts(after: string): Promise<BrokerResponses['listPasts']> {
    return (await this.#request(
      'GET',
      `pasts?after=${encodeURIComponent(after)}`,
    )) as BrokerResponses['listPasts'];
  }

  async restorePast(past: BrokerResponses['listPasts']['pasts'][number]): Promise<void> {
    await this.#request('POST', 'pasts', past);
  }

  async adopt(): Promise<BrokerResponses['adoptBlocks']> {
    return (await this.#request('POST', 'adopt')) as BrokerResponses['adoptBlocks'];
  }

  async changeBucket(bucket: string, change: BucketChange): Promise<BrokerResponses['changeBucket']> {
    const { kind, isForced = false } = change;
    const query = isForced ? '?force=true' : '';
    const response = await this.#request('POST', `buckets/${encodeURIComponent(bucket)}/${kind}${query}`);
    return response as BrokerResponses['changeBucket'];
  }

  async listUnmovedHosts(): Promise<BrokerResponses['listUnmovedHosts']> {
    return (await this.#request('GET', 'unmoved')) as BrokerResponses['listUnmovedHosts'];
  }

  async moveBlocks(cluster: string, hosts: string): Promise<BrokerResponses['moveBlocks']> {
    return (await this.#request('POST', 'move-blocks', { cluster, hosts })) as BrokerResponses['moveBlocks'];
  }

  async detachStorage(): Promise<BrokerResponses['detachStorage']> {
    return (await this.#request('POST', 'detach')) as BrokerResponses['detachStorage'];
  }

  #request(method: string, path: string, value?: object): Promise<unknown> {
    return this.broker.request(method, `${this.#path}/${path}`, { headers: {}, value }, TIMEOUT_MS.partition);
  }
}

export async function locateReplicas(broker: BrokerApi): Promise<ClusterReplicas> {
  const located = (await broker.request('GET', 'backup/partitions')) as BrokerResponses['listBackupReplicas'];
  const { members } = await broker.cluster();
  const replicas = located.replicas.map((ids, partition) => {
    const holders = ids.flatMap((id) => members.filter((member) => member.id === id));
    return holders.map((member) => {
      return new ReplicaClient(
        broker.reach(member, members),
        partition,
        member.name ?? shortId(member.id),
        member.state === 'down',
        member.id,
      );
    });
  });
  return { ...located, replicas };
}

/** Calls all replicas of each partition, until its leader responds. @returns the leaders' responses. */
export async function callReplicas<T extends { readonly isLeader: boolean }>(
  broker: BrokerApi,
  call: (replica: ReplicaClient) => Promise<T>,
): Promise<T[]> {
  const { replicas } = await locateReplicas(broker);
  const responses: T[] = [];
  for (const [partition, all] of replicas.entries()) {
    showProgress(`partition ${partition + 1} of ${replicas.length}`);
    const callAll = async (): Promise<T> => {
      const found = await Promise.all(all.filter(({ isDown }) => !isDown).map(call));
      const ofLeader = found.find(({ isLeader }) => isLeader);
      if (ofLeader !== undefined) return ofLeader;
      throw new Failure(`partition ${partition} has no leader; see ringwatch health`, EXIT.unavailable);
    };
    responses.push(await retryTransient(callAll));
  }
  return responses;
}

/** @returns the number of adopted or released blocks. */
export async function changeBucket(broker: BrokerApi, bucket: string, change: BucketChange): Promise<number> {
  if (change.kind === 'adopt' && !change.isForced)
    logProgress(`checking that no other cluster uses the bucket "${bucket}", which may take 40 s`);
  const responses = await callReplicas(broker, (replica) => replica.changeBucket(bucket, change));
  return responses.reduce((sum, { blocks }) => sum + blocks, 0);
}

/** Repeats idempotent `work` while a broker is unavailable. */
export async function retryTransient<T>(work: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      const isTransient = error.exitCode === EXIT.unavailable || error.reason === 'upload_unknown';
      const attemptsMax = error.reason === 'deletion_pending' ? ATTEMPTS_MAX.deletion : ATTEMPTS_MAX.outage;
      if (!isTransient || attempt >= attemptsMax) throw error;
      if (attempt === 1) logProgress(`waiting: ${error.message}`);
      await delay(RETRY_MS);
    }
  }
}

/** Tries the replicas of a partition until its leader accepts the request. */
export async function onLeader<T>(
  partition: number,
  replicas: readonly ReplicaClient[],
  use: (replica: ReplicaClient) => Promise<T>,
): Promise<T> {
  const problems: string[] = [];
  for (const replica of replicas) {
    try {
      return await use(replica);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      if (error.exitCode !== EXIT.unavailable || error.reason === 'deletion_pending') throw error;
      problems.push(`${replica.name}: ${error.message}`);
    }
  }
  throw new Failure(`cannot reach partition ${partition}: ${problems.join('; ')}`, EXIT.unavailable);
}
