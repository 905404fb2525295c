import type { IncomingHttpHeaders } from 'node:http';
import { Controller, Headers, Inject, Param, Query } from '@nestjs/common';
import {
  CLUSTER_VERSION,
  withPreferredLeader,
  planOf,
  type ControlEntry,
  type NamedChange,
} from '@ringwatch/cluster';
import { ClusterLoads, ControlGroup, sizePlan, type SizedPlan } from '@ringwatch/cluster-node';
import type { Cluster } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { Clients } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import { z } from 'zod';
import { changesAnswer, clusterAnswer, planAnswer } from '../rest-schemas.ts';
import { clusterQuery, joinQuery, leaveQuery, weightPath } from './cluster-schemas.ts';
import { ClusterView, type DeletionRecord } from './cluster-view.ts';

/** Three missed heartbeats: brokers exchange one per second. */
const SILENT_MS = 3_000;
/** As for `--zone`. */
const ZONE_CHARS_MAX = 64;

/**
 * The cluster administration API, which every broker serves. A GET on the path of a change is a dry run: it
 * returns the partition moves that the change would cause.
 */
@Controller('api/v1/cluster')
export class ClusterController {
  constructor(
    @Inject(ControlGroup) private readonly control: ControlGroup,
    private readonly view: ClusterView,
    private readonly loads: ClusterLoads,
    private readonly clients: Clients,
  ) {}

  @Route({
    get: '',
    // The response counts all hosts.
    right: 'read:*',
    id: 'getCluster',
    summary: 'Lists the brokers and partitions',
    query: clusterQuery,
    response: clusterAnswer,
    validate: 'in-handler',
  })
  async read(@Query('consistent') consistent?: string, @Query('load') withLoad?: string): Promise<Cluster> {
    const load = withLoad === 'true' ? await this.loads.read() : undefined;
    return { ...(consistent === 'true' ? await this.view.readConsistent() : this.view.read()), load };
  }

  /** Plans the join of a broker, which has the id `new` in the response. */
  @Route({
    get: 'join',
    right: 'operate',
    id: 'planJoin',
    summary: 'Previews the moves if a broker joins; its id is "new"',
    query: joinQuery,
    response: planAnswer,
    validate: 'in-handler',
  })
  planJoin(@Query('zone') zone: unknown = '', @Query('weight') weight: unknown = '1'): Promise<SizedPlan> {
    if (typeof zone !== 'string' || zone.length > ZONE_CHARS_MAX) {
      const detail = `cannot plan a join: zone must be one name of at most ${ZONE_CHARS_MAX} characters`;
      throw new Fault('invalid_argument', detail, { reason: 'request_invalid' });
    }
    const addresses = { cluster: '', raft: '', grpc: '', http: '' };
    const member = { id: 'new', addresses, zone, weight: numberIn(String(weight)), version: CLUSTER_VERSION };
    return this.#plan({ kind: 'join', member });
  }

  /** Lists the changes that clients requested, newest first. */
  @Route({
    get: 'changes',
    right: 'operate',
    id: 'listChanges',
    summary: 'Lists the changes that authenticated clients requested, newest first',
    response: changesAnswer,
  })
  async changes(): Promise<readonly (NamedChange | DeletionRecord)[]> {
    const deletions = await this.view.readDeletions();
    return [...this.control.state.changes, ...deletions].sort((a, b) => b.timeMs - a.timeMs);
  }

  @Route({
    get: 'members/:id/leave',
    right: 'operate',
    id: 'planLeave',
    summary: 'Previews the moves if a broker leaves',
    response: planAnswer,
  })
  planLeave(@Param('id') id: string): Promise<SizedPlan> {
    return this.#plan({ kind: 'state', id, state: 'leaving' });
  }

  /**
   * Reassigns a member's partitions and then removes it. This also works for a permanently lost broker.
   * `force` gives up the history that only this broker holds.
   */
  @Route({
    post: 'members/:id/leave',
    right: 'operate',
    id: 'leave',
    summary: "Reassigns a broker's partitions, then removes it",
    query: leaveQuery,
    validate: 'in-handler',
  })
  async leave(
    @Headers() headers: IncomingHttpHeaders,
    @Param('id') id: string,
    @Query('force') force?: string,
  ): Promise<void> {
    const isForced = force === 'true';
    // With partial placement a leaving broker keeps each copy until its replacement is complete.
    if (!isForced && this.control.state.copies?.isFullyReplicated !== false) this.#checkHistory(id);
    await this.#change(headers, { kind: 'state', id, state: 'leaving', ...(isForced && { force: true }) });
  }

  @Route({
    get: 'members/:id/weight/:weight',
    right: 'operate',
    id: 'planWeight',
    summary: 'Previews the moves for a new weight',
    params: weightPath,
    response: planAnswer,
    validate: 'in-handler',
  })
  planWeight(@Param('id') id: string, @Param('weight') weight: string): Promise<SizedPlan> {
    return this.#plan({ kind: 'weight', id, weight: numberIn(weight) });
  }

  /** Sets a member's relative share of partitions. With weight 0 it is a voter of none. */
  @Route({
    put: 'members/:id/weight/:weight',
    right: 'operate',
    id: 'setWeight',
    summary: "Sets a broker's relative share of partitions",
    params: weightPath,
    validate: 'in-handler',
  })
  weigh(
    @Headers() headers: IncomingHttpHeaders,
    @Param('id') id: string,
    @Param('weight') weight: string,
  ): Promise<void> {
    return this.#change(headers, { kind: 'weight', id, weight: numberIn(weight) });
  }

  /** A broker in maintenance leads no partition, but keeps replicating. */
  @Route({
    put: 'members/:id/maintenance',
    right: 'operate',
    id: 'beginMaintenance',
    summary: 'Moves all leadership off a broker',
  })
  beginMaintenance(@Headers() headers: IncomingHttpHeaders, @Param('id') id: string): Promise<void> {
    return this.#change(headers, { kind: 'maintenance', id, isOn: true });
  }

  @Route({
    delete: 'members/:id/maintenance',
    right: 'operate',
    id: 'endMaintenance',
    summary: 'Lets a broker lead again',
  })
  endMaintenance(@Headers() headers: IncomingHttpHeaders, @Param('id') id: string): Promise<void> {
    return this.#change(headers, { kind: 'maintenance', id, isOn: false });
  }

  /** Transfers a partition's leadership. The broker must be a voter of the partition. */
  @Route({
    put: 'partitions/:partition/leader/:id',
    right: 'operate',
    id: 'setLeader',
    summary: "Transfers a partition's leadership to one of its voters",
    params: z.object({ partition: z.number().int(), id: z.string() }),
    validate: 'in-handler',
  })
  async lead(
    @Headers() headers: IncomingHttpHeaders,
    @Param('partition') partition: string,
    @Param('id') id: string,
  ): Promise<void> {
    const entry = withPreferredLeader(this.control.state, numberIn(partition), id);
    await this.control.propose({ ...entry, by: this.clients.nameOf(headers) });
  }

  /** Pauses partition moves until they are resumed. */
  @Route({ put: 'moves/paused', right: 'operate', id: 'pauseMoves', summary: 'Pauses partition moves' })
  pauseMoves(@Headers() headers: IncomingHttpHeaders): Promise<void> {
    return this.#change(headers, { kind: 'moves', arePaused: true });
  }

  @Route({ delete: 'moves/paused', right: 'operate', id: 'resumeMoves', summary: 'Resumes partition moves' })
  resumeMoves(@Headers() headers: IncomingHttpHeaders): Promise<void> {
    return this.#change(headers, { kind: 'moves', arePaused: false });
  }

  /** Sets the rate limit for copying history between brokers. */
  @Route({
    put: 'moves/rate/:bytesPerSecond',
    right: 'operate',
    id: 'setCopyRate',
    summary: 'Sets the rate limit for copying history between brokers; 0 means no limit',
    params: z.object({ bytesPerSecond: z.number().min(0) }),
    validate: 'in-handler',
  })
  limitCopying(
    @Headers() headers: IncomingHttpHeaders,
    @Param('bytesPerSecond') bytesPerSecond: string,
  ): Promise<void> {
    return this.#change(headers, { kind: 'copying', bytesPerSecond: numberIn(bytesPerSecond) });
  }

  /** Ends a hold. The previous release can then no longer join. */
  @Route({
    put: 'version/:version',
    right: 'operate',
    id: 'setVersion',
    summary: 'Raises the cluster version after all brokers are upgraded',
    params: z.object({ version: z.number().int() }),
    validate: 'in-handler',
  })
  raiseVersion(@Headers() headers: IncomingHttpHeaders, @Param('version') version: string): Promise<void> {
    return this.#change(headers, { kind: 'version', version: numberIn(version) });
  }

  /** @throws {Fault} while another broker is copying history that the leaving broker may hold. */
  #checkHistory(id: string): void {
    const { members } = this.view.read();
    const leaving = members.find((member) => member.id === id);
    // A broker that has a gap itself, or is unreachable, need not wait.
    if (leaving?.lacksUntil !== undefined || (leaving?.silentMs ?? Infinity) > SILENT_MS) return;
    const copying = members.find(({ state, lacksUntil }) => state === 'active' && lacksUntil !== undefined);
    const isAnotherUp = members.some((member) => member.id !== id && member.state === 'active');
    // A copy without a gap may still await verification.
    const last = isAnotherUp ? (this.control.state.copies?.lastCopiesOn(id) ?? []) : [];
    if (copying === undefined && last.length === 0) return;
    const held = last.length > 0 ? ` (it holds the last complete copy of partitions ${last.join(', ')})` : '';
    const other = copying?.id ?? 'another broker';
    const detail = `cannot remove this broker while ${other} still copies history${held}; wait, or use force`;
    throw new Fault('failed_precondition', detail, { reason: 'history_incomplete' });
  }

  async #plan(entry: ControlEntry): Promise<SizedPlan> {
    const { brokers } = await this.loads.read();
    const { state } = this.control;
    return sizePlan(planOf(state, entry), state, brokers, entry.kind === 'join');
  }

  async #change(headers: IncomingHttpHeaders, entry: ControlEntry): Promise<void> {
    planOf(this.control.state, entry); // Throws if the change is invalid.
    await this.control.propose({ ...entry, by: this.clients.nameOf(headers) });
  }
}

/** @throws {Fault} `invalid_argument` unless `text` is finite and non-negative. JSON cannot store NaN. */
function numberIn(text: string): number {
  const number = Number(text);
  if (text.trim() !== '' && Number.isFinite(number) && number >= 0) return number;
  throw new Fault('invalid_argument', `"${text}" is not a non-negative number`, { reason: 'no_number' });
}
