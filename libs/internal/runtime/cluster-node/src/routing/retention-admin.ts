/** Previews and applies the retention in force at the leaders of all partitions (decision 0066). */
import { createHash, randomUUID } from 'node:crypto';
import { SETTINGS_KEY } from '@ringwatch/config-store';
import type { ForwardRetentionReply, ForwardRetentionRequest } from '@ringwatch/contracts';
import { Fault, Semaphore, toFault, type Clock } from '@ringwatch/kernel';
import {
  controlEntry,
  type RetentionEntry,
  type RetentionRule,
  type RetentionRequest,
} from '@ringwatch/partition';
import type { NodeId } from '@ringwatch/raft';
import { RetentionEffects, type RetentionApplier, type RetentionEffect } from '@ringwatch/sealing';
import type { HostedPartition } from '../hosting/hosted-partition.ts';
import type { ReplicaSet } from '../hosting/replica-set.ts';
import type { ControlGroup } from '../membership/control-group.ts';
import { checkRetentionDate, checkRetentionSettings } from '../settings/retention-checks.ts';
import type { SettingsHolder } from '../settings/settings-holder.ts';
import { callPeer } from './call-peer.ts';
import type { Routing } from './routing.ts';

export interface RetentionAdminOptions {
  readonly partitions: Pick<ReplicaSet, 'count' | 'local'>;
  readonly routing: Pick<Routing, 'writes' | 'channels'>;
  readonly control: Pick<ControlGroup, 'state' | 'group'>;
  readonly settings: SettingsHolder;
  readonly applier: Pick<RetentionApplier, 'preview'>;
  readonly guardedClock: Clock;
  readonly nodeId: NodeId;
}

export interface RetentionPreview {
  /** Identifies the rules. */
  readonly digest: string;
  readonly rules: RetentionRule[];
  /** The settings have no `historyRetentionMs`. */
  readonly usesDefault: boolean;
  readonly hasRawReports: boolean;
  readonly effects: RetentionEffect[];
}

type Retention = Pick<RetentionRequest, 'rules' | 'rollupMs'>;

/** A preview reads the header of every window of a partition. */
const PEER_TIMEOUT_MS = { preview: 300_000, apply: 15_000 };
const CONCURRENT_PREVIEWS = 8;
const CLIENT_NAME_MAX = 200;

export class RetentionAdmin {
  readonly #previews = new Semaphore(CONCURRENT_PREVIEWS);

  constructor(private readonly options: RetentionAdminOptions) {}

  /** @throws {Fault} unless the settings are confirmed, and every partition's history can be read. */
  async preview(): Promise<RetentionPreview> {
    const { settings } = this.options;
    const confirmed = await this.#confirmRules();
    const { rules } = confirmed;
    const usesDefault = settings.inForce.get('brokers', SETTINGS_KEY)?.historyRetentionMs === undefined;
    const digest = digestRules(confirmed);
    const requests = this.#forEachPartition({ digest, isPreview: true, id: '', by: '' });
    const replies = await Promise.all(requests.map((one) => this.#previews.run(() => this.#forward(one))));
    const effects = new RetentionEffects();
    for (const { json } of replies)
      for (const effect of JSON.parse(json) as RetentionEffect[]) effects.add(effect);
    return { digest, rules: [...rules], usesDefault, hasRawReports: settings.isShared, effects: effects.all };
  }

  /**
   * Resolves when every partition has logged the retention. Partitions commit independently, and a retry is
   * idempotent. @param digest that of the preview. @returns the number of partitions.
   */
  async apply(digest: string, by = ''): Promise<number> {
    await this.#confirmRules(digest);
    const requests = this.#forEachPartition({
      digest,
      isPreview: false,
      id: randomUUID(),
      by: by.slice(0, CLIENT_NAME_MAX),
    });
    const outcomes = await Promise.allSettled(requests.map((request) => this.#forward(request)));
    const failures = outcomes.filter((outcome) => outcome.status === 'rejected');
    if (failures[0] === undefined) return requests.length;
    const { code, reason, detail } = toFault(failures[0].reason);
    const done = requests.length - failures.length;
    const progress = `${done} of ${requests.length} partitions apply the retention`;
    throw new Fault(code, `${detail}; ${progress}, so repeat the command`, { reason });
  }

  /** Serves a request for a partition that this broker leads. */
  async serve({
    partition,
    digest,
    isPreview,
    id,
    by,
  }: ForwardRetentionRequest): Promise<ForwardRetentionReply> {
    const { partitions, applier, guardedClock } = this.options;
    if (digest === '') throw new Fault('invalid_argument', 'cannot apply a retention: the digest is empty');
    const { replica } = findLed(partitions, partition);
    const { rules, rollupMs } = await this.#confirmRules(digest);
    checkRetentionDate(replica.nowMs, guardedClock.nowMs());
    if (isPreview)
      return { json: JSON.stringify(await applier.preview(partition, replica, rules, rollupMs)) };
    await proposeRetention(partitions, partition, { kind: 'apply', id, by, rules, rollupMs });
    return { json: '[]' };
  }

  #forEachPartition(request: Omit<ForwardRetentionRequest, 'partition'>): ForwardRetentionRequest[] {
    return Array.from({ length: this.options.partitions.count }, (_, partition) => ({
      ...request,
      partition,
    }));
  }

  #forward(request: ForwardRetentionRequest): Promise<ForwardRetentionReply> {
    const { routing, control, nodeId } = this.options;
    return routing.writes.atLeader(request.partition, async (node) => {
      if (node === nodeId) return this.serve(request);
      const leader = [...control.state.members.values()].find((member) => member.nodeId === node);
      if (leader === undefined) throw notLeader(request.partition);
      const peer = { channels: routing.channels, address: leader.addresses.grpc };
      const timeoutMs = PEER_TIMEOUT_MS[request.isPreview ? 'preview' : 'apply'];
      return callPeer<ForwardRetentionReply>(peer, timeoutMs, (client, ...rest) =>
        client.forwardRetention(request, ...rest),
      );
    });
  }

  async #confirmRules(digest?: string): Promise<Retention> {
    const { control, settings } = this.options;
    await control.group.readIndex();
    checkRetentionSettings(settings.inForce);
    const retention = { rules: settings.retentionRules, rollupMs: settings.shortRollupMs };
    if (digest === undefined || digest === digestRules(retention)) return retention;
    const detail = 'cannot apply the retention: it has changed since the preview; preview it again';
    throw new Fault('failed_precondition', detail, { reason: 'retention_changed' });
  }
}

/** @throws {Fault} `unavailable` / `not_leader`, or as the log. */
export async function proposeRetention(
  partitions: Pick<ReplicaSet, 'local'>,
  partition: number,
  entry: RetentionEntry,
): Promise<void> {
  const { group, replica } = findLed(partitions, partition);
  // A full log accepts the entry, because it may free the store.
  await group.propose(controlEntry('retention', entry, replica.nowMs), true);
}

function findLed(partitions: Pick<ReplicaSet, 'local'>, partition: number): HostedPartition {
  const hosted = partitions.local.get(partition);
  if (!hosted?.replica.isLeading) throw notLeader(partition);
  return hosted;
}

function notLeader(partition: number): Fault {
  return new Fault('unavailable', `the leader of partition ${partition} has changed; retry`, {
    reason: 'not_leader',
  });
}

function digestRules({ rules, rollupMs }: Retention): string {
  return createHash('sha256')
    .update(`${JSON.stringify(rules)}${rollupMs ?? ''}`)
    .digest('hex');
}
