/**
 * The record that names the one cluster of a Redis database, and the rules for changing it (decision 0081).
 *
 * 1. Another cluster replaces the owner only if the operator names the owner, or if that cluster is new and
 *    the record proves that the owner has stopped.
 * 2. A broker has stopped if it has signed out, or if its process is known to have exited.
 * 3. One process at a time acts as a broker, so a copy of a data directory cannot join its original.
 * 4. A process that has used the database, or was refused, takes it from nobody.
 *
 * Tested by ownership-model.spec.ts.
 */
import { Fault } from '@ringwatch/kernel';
import { z } from 'zod';

/** The record drops the broker that signed in first. A running broker signs in again. */
const BROKERS_MAX = 64;
const TAKE_OVER = (clusterId: string): string =>
  `start once with --take-over-redis ${clusterId} (RINGWATCH_TAKE_OVER_REDIS)`;

const brokerSchema = z.object({
  id: z.string(),
  host: z.string(),
  /** The path and the inode of the data directory. */
  path: z.string(),
  inode: z.string(),
  /** Absent after the broker has signed out. `id` is valid only within `scope`. */
  process: z.object({ scope: z.string(), id: z.string(), startedMs: z.number() }).optional(),
});

const recordSchema = z.object({
  version: z.literal(1),
  clusterId: z.string(),
  /** False while brokers may run that keep no record, as after a rollback. */
  listsAllBrokers: z.boolean(),
  brokers: z.array(brokerSchema),
});

export type OwnerRecord = z.output<typeof recordSchema>;
export type RecordedBroker = z.output<typeof brokerSchema>;
export type BrokerProcess = NonNullable<RecordedBroker['process']>;
export type Liveness = 'running' | 'stopped' | 'unknown';

/** The contents of a database that decide who may use it. */
export interface Occupancy {
  readonly record: OwnerRecord | undefined;
  /** Without a record, the clusters that have watermarks in the database. */
  readonly writers: readonly string[];
}

/** A cluster that wants to use a database. */
export interface Applicant {
  readonly clusterId: string | undefined;
  /** True in the first run of a cluster. A refused broker that is restarted must not await its chance. */
  readonly isNew: boolean;
  /** True if the cluster continues a single-broker folder, whose watermarks have another id. */
  readonly isMigrated: boolean;
  /** The owner that the operator has allowed this cluster to replace. */
  readonly takesOver: string | undefined;
  readonly probe: (process: BrokerProcess) => Liveness;
}

export interface Claimant extends Applicant {
  readonly clusterId: string;
  readonly broker: RecordedBroker & { readonly process: BrokerProcess };
  /** See `OwnerRecord.listsAllBrokers`. */
  readonly listsAllBrokers: () => boolean;
}

/** The outcome of a claimant's last attempt that reached the record. */
export type Standing = 'none' | 'owner' | 'refused';

/** @throws {Fault} `unavailable` if the text is no record of this version. */
export function parseOwnerRecord(key: string, text: string): OwnerRecord {
  try {
    return recordSchema.parse(JSON.parse(text));
  } catch (cause) {
    const detail =
      `cannot read the Redis key ${key}: it is no ownership record of version 1; ` +
      'upgrade ringwatch, or delete the key if no other system uses that database';
    throw new Fault('unavailable', detail, { reason: 'redis_owner_unreadable', cause });
  }
}

/** Returns whether the database is that of the cluster. */
export function isOwnedBy({ record, writers }: Occupancy, clusterId: string | undefined): boolean {
  return record === undefined ? writers.some((id) => id === clusterId) : record.clusterId === clusterId;
}

/** Returns why the cluster may not use the database, with the remedy. */
export function findRefusal(occupancy: Occupancy, applicant: Applicant): string | undefined {
  const { record, writers } = occupancy;
  if (isOwnedBy(occupancy, applicant.clusterId)) return undefined;
  if (record === undefined) {
    const [writer] = writers;
    if (writer === undefined || applicant.isMigrated) return undefined;
    if (writers.some((id) => id === applicant.takesOver)) return undefined;
    return describeOwner('has written', writer, undefined);
  }
  if (applicant.takesOver === record.clusterId) return undefined;
  const states = record.brokers.map((broker) => livenessOf(broker, applicant));
  const hasStopped = record.listsAllBrokers && states.every((state) => state === 'stopped');
  if (applicant.isNew && hasStopped) return undefined;
  const verb = states.includes('running') ? 'is writing' : 'owns';
  return describeOwner(verb, record.clusterId, record.brokers.at(-1));
}

/** Returns the record that lists the claimant, or the refusal. */
export function decideClaim(
  occupancy: Occupancy,
  claimant: Claimant,
  standing: Standing,
): OwnerRecord | string {
  const { clusterId, broker } = claimant;
  const privileges = standing === 'none' ? {} : { isNew: false, isMigrated: false, takesOver: undefined };
  const applicant = { ...claimant, ...privileges };
  const own = occupancy.record?.clusterId === clusterId ? occupancy.record : undefined;
  const brokers = own?.brokers ?? [];
  const rival = brokers.find(({ id }) => id === broker.id);
  const refusal = findRefusal(occupancy, applicant) ?? (rival && findCopyRefusal(rival, applicant, standing));
  if (refusal !== undefined) return refusal;
  // The owner of an emptied database has yet to write its record again.
  if (standing === 'refused' && own === undefined)
    return 'another ringwatch system has owned that database. If it is gone, restart this broker';
  const listsAllBrokers = own?.listsAllBrokers === true || claimant.listsAllBrokers();
  if (own !== undefined && isSameProcess(rival, broker)) return { ...own, listsAllBrokers };
  const others = brokers.filter((other) => other !== rival);
  return { version: 1, clusterId, listsAllBrokers, brokers: [...others, broker].slice(-BROKERS_MAX) };
}

/** Returns the record after the claimant has signed out, or undefined if it does not list that process. */
export function decideRelease(record: OwnerRecord, { broker }: Claimant): OwnerRecord | undefined {
  const own = record.brokers.find((other) => isSameProcess(other, broker));
  if (own === undefined) return undefined;
  const brokers = record.brokers.map((other) => (other === own ? { ...own, process: undefined } : other));
  return { ...record, brokers };
}

/** Invariant 3. @param rival the entry with the claimant's broker id. */
function findCopyRefusal(rival: RecordedBroker, claimant: Claimant, standing: Standing): string | undefined {
  const { broker, clusterId } = claimant;
  const liveness = livenessOf(rival, claimant);
  if (liveness === 'stopped' || isSameProcess(rival, broker)) return undefined;
  if (claimant.takesOver === clusterId) return undefined;
  const isSameFolder =
    rival.inode === broker.inode || (rival.host === broker.host && rival.path === broker.path);
  // The clone of a machine has the same folder too. Only a later start tells it from a crashed predecessor.
  const isLater = standing !== 'none' && (rival.process?.startedMs ?? 0) > broker.process.startedMs;
  if (liveness === 'unknown' && isSameFolder && !isLater) return undefined;
  return (
    `${broker.path} is a copy of the data directory ${rival.path} on ${rival.host}, whose broker has not ` +
    `signed out of that database. Stop that broker. If it is gone, ${TAKE_OVER(clusterId)}`
  );
}

function livenessOf({ process }: RecordedBroker, { probe }: Applicant): Liveness {
  return process === undefined ? 'stopped' : probe(process);
}

function isSameProcess(recorded: RecordedBroker | undefined, broker: Claimant['broker']): boolean {
  const { scope, id } = broker.process;
  return recorded?.id === broker.id && recorded.process?.scope === scope && recorded.process.id === id;
}

function describeOwner(verb: string, clusterId: string, broker: RecordedBroker | undefined): string {
  const folder = broker === undefined ? '' : `, with ${broker.path} on ${broker.host}`;
  return (
    `another ringwatch system ${verb} that database (cluster ${clusterId}${folder}). Use another ` +
    `database, as in redis://HOST:PORT/1. To replace that system, stop it, and ${TAKE_OVER(clusterId)}`
  );
}
