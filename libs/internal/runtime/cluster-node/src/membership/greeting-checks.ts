/**
 * Validates membership messages, which may come from another release or be forged. Unknown fields are kept,
 * because a control log entry of a later release may have them.
 */
import {
  HA_HASHES_MAX,
  LOSS_CAUSES,
  STORE_PHASES,
  type AnyControlEntry,
  type Greeting,
  type MemberProfile,
} from '@ringwatch/cluster';
import { Fault, parseHostPort } from '@ringwatch/kernel';
import { REPORTED_SENDERS_MAX } from '@ringwatch/replica';
import { z } from 'zod';
import { movedGapsSchema } from '../store-move/moved-gaps.ts';
import type { GreetingRequest, Proposal } from './greeting-protocol.ts';

const id = z.string().min(1).max(255);
const ids = z.array(id).max(64);
const count = z.number().int().min(0);
const address = z
  .string()
  .max(300)
  .refine((text) => parseHostPort(text) !== undefined);
const member = z.looseObject({
  id,
  name: z.string().min(1).max(300).optional(),
  addresses: z.looseObject({ cluster: address, raft: address, grpc: address, http: address }),
  zone: z.string().max(64),
  weight: z.number(),
  version: count,
  holdsVersion: z.literal(true).optional(),
  isMigrating: z.boolean().optional(),
}) satisfies z.ZodType<MemberProfile>;

const seriesUsage = z.looseObject({
  budgetBytes: z.number().positive(),
  usedBytes: z.number(),
  histogramBytes: z.number().optional(),
  unownedBytes: z.number(),
  senders: z.array(z.tuple([z.string(), z.number()])).max(REPORTED_SENDERS_MAX),
});

/** A later release may report further causes. */
const loss = z.looseObject({ cause: id, storage: id, until: z.number() });

const condition = z.looseObject({
  seriesUsage,
  losses: z.array(loss.extend({ detail: z.string() })),
  peerSilences: z
    .array(z.tuple([count, count]))
    .max(1_024)
    .optional(),
  fullStores: z.array(z.tuple([count, z.string()])).optional(),
  logBytesMax: z.number().positive().optional(),
  redis: z.looseObject({ id, identity: z.string().optional(), problem: z.string().optional() }).optional(),
});

const asker = z.looseObject({
  member,
  clusterId: id.optional(),
  nodeId: count.optional(),
  silentMs: z.record(z.string(), z.number().nullable()).optional(),
  lacksUntil: z.number().nullish(),
  condition: condition.optional(),
  generation: count.optional(),
  isRolledBack: z.boolean().optional(),
  hasStarted: z.boolean().optional(),
});

const haReplica = z.looseObject({ pair: z.string().max(2_000), replica: id });
const activity = z.looseObject({
  newestMs: z.number(),
  upMs: z.number(),
  hashes: z.array(count).max(HA_HASHES_MAX),
});
const lease = z.looseObject({
  afterMs: z.number(),
  untilMs: z.number(),
  oldestMs: z.number(),
  failoverMs: count,
  client: z.string().max(255),
  activity,
});

const silence = z.looseObject({
  id,
  matchers: z.string(),
  hosts: z.array(z.string()).max(64),
  startsAtMs: count,
  endsAtMs: count,
  author: z.string(),
  comment: z.string(),
  client: id.optional(),
});

const entry = z.discriminatedUnion('kind', [
  z.looseObject({ kind: z.literal('join'), member }),
  z.looseObject({
    kind: z.literal('state'),
    id,
    state: z.enum(['active', 'leaving', 'down']),
    force: z.boolean().optional(),
  }),
  z.looseObject({ kind: z.literal('weight'), id, weight: z.number() }),
  z.looseObject({ kind: z.literal('maintenance'), id, isOn: z.boolean() }),
  z.looseObject({ kind: z.literal('forget'), id }),
  z.looseObject({ kind: z.literal('map'), epoch: count, replicas: z.array(ids).max(1_024) }),
  z.looseObject({
    kind: z.literal('moved'),
    partition: count,
    term: count,
    replicas: ids,
    rising: ids.optional(),
    learners: ids.optional(),
  }),
  z.looseObject({
    kind: z.literal('copy'),
    id,
    partitions: z.array(count).max(1_024),
    state: z.enum(['copying', 'unverified', 'complete']),
    afterIndex: count,
  }),
  z.looseObject({
    kind: z.literal('recover'),
    lost: ids,
    copies: z.array(z.looseObject({ partition: count, id, isEmpty: z.boolean().optional() })).max(1_024),
  }),
  z.looseObject({ kind: z.literal('moves'), arePaused: z.boolean() }),
  z.looseObject({ kind: z.literal('copying'), bytesPerSecond: count }),
  z.looseObject({
    kind: z.literal('accept'),
    losses: z.array(loss.extend({ cause: z.enum(LOSS_CAUSES) })).max(1_024),
  }),
  haReplica.extend({ kind: z.literal('elect'), afterIndex: count, lease: lease.optional() }),
  haReplica.extend({ kind: z.literal('standby'), activity }),
  haReplica.extend({ kind: z.literal('failover'), marginMs: z.number().min(0) }),
  z.looseObject({ kind: z.literal('silence'), silence, atMs: z.number() }),
  z.looseObject({
    kind: z.literal('backup'),
    destination: id,
    everyMs: count,
    isComplete: z.boolean(),
    atMs: z.number(),
  }),
  z.looseObject({ kind: z.literal('restore') }),
  z.looseObject({ kind: z.literal('store'), phase: z.enum(STORE_PHASES), gaps: movedGapsSchema.optional() }),
  z.looseObject({ kind: z.literal('version'), version: count }),
]) satisfies z.ZodType<AnyControlEntry>;

const proposal = z.looseObject({ clusterId: id, entry, isHandedOn: z.boolean() });
const founding = z.looseObject({
  clusterId: id,
  partitions: count,
  members: z.array(member).max(64),
  replicas: z.array(ids).max(1_024),
});
const greeting = z.looseObject({
  member,
  sees: ids,
  options: z.looseObject({ expect: count, partitions: count }).optional(),
  founding: founding.optional(),
  nodeId: count.optional(),
  yours: count.nullish(),
  yourGeneration: count.optional(),
  guardedMs: z.number().optional(),
});

/** @throws {Fault} `invalid_argument` with the first validation error. */
function checked(schema: z.ZodType, value: unknown): unknown {
  const { success, error, data } = schema.safeParse(value);
  if (success) return data;
  const [issue] = error.issues;
  const detail = `${issue?.path.join('.')}: ${issue?.message}`;
  throw new Fault('invalid_argument', detail, { reason: 'bad_greeting' });
}

export const checkGreetingRequest = (value: unknown): GreetingRequest =>
  checked(asker, value) as GreetingRequest;
export const checkProposal = (value: unknown): Proposal => checked(proposal, value) as Proposal;
export const checkGreeting = (value: unknown): Greeting => checked(greeting, value) as Greeting;
