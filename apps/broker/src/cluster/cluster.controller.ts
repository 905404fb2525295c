import type { IncomingHttpHeaders } from 'node:http';
import { Controller, Delete, Get, Headers, HttpCode, Inject, Param, Post, Put, Query } from '@nestjs/common';
import { leadBy, planOf, type ClusterPlan, type ControlEntry, type NamedChange } from '@ringwatch/cluster';
import type { Cluster } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import type { DeletedHost } from '@ringwatch/partition';
import { Clients } from '@ringwatch/service';
import { ClusterView } from './cluster-view.ts';
import { ControlGroup } from './control-group.ts';
import { Partitions } from '../storage/partitions.ts';

/** Brokers hear of each other each second. */
const SILENT_MS = 3_000;

/**
 * The cluster over HTTP, as any of its brokers knows it. To GET what changes it says what the change would
 * move.
 */
@Controller('api/v1/cluster')
export class ClusterController {
  constructor(
    @Inject(ControlGroup) private readonly control: ControlGroup,
    private readonly view: ClusterView,
    private readonly clients: Clients,
    private readonly partitions: Partitions,
  ) {}

  @Get()
  read(@Query('consistent') consistent?: string): Cluster | Promise<Cluster> {
    return consistent === 'true' ? this.view.readConsistent() : this.view.read();
  }

  /** What clients have asked for, the newest first. */
  @Get('changes')
  changes(): readonly (NamedChange | DeletedHost)[] {
    const deletions = this.partitions.replicas.flatMap(({ state }) =>
      state.deletions.map((deletion) => ({ kind: 'delete-host', ...deletion })),
    );
    return [...this.control.state.changes, ...deletions].sort((a, b) => b.timeMs - a.timeMs);
  }

  @Get('members/:id/leave')
  planLeave(@Param('id') id: string): ClusterPlan {
    return this.#plan({ kind: 'state', id, state: 'leaving' });
  }

  /**
   * Others take its partitions; then it is forgotten. The same for one that is gone for good. By `force` also
   * while another one lacks history.
   */
  @Post('members/:id/leave')
  @HttpCode(204)
  async leave(
    @Headers() headers: IncomingHttpHeaders,
    @Param('id') id: string,
    @Query('force') force?: string,
  ): Promise<void> {
    if (force !== 'true') this.#checkHistory(id);
    await this.#change(headers, { kind: 'state', id, state: 'leaving' });
  }

  @Get('members/:id/weight/:weight')
  planWeight(@Param('id') id: string, @Param('weight') weight: string): ClusterPlan {
    return this.#plan({ kind: 'weight', id, weight: numberIn(weight) });
  }

  /** Its share beside the others'. With 0 it decides for nothing, and goes on having everything. */
  @Put('members/:id/weight/:weight')
  @HttpCode(204)
  weigh(
    @Headers() headers: IncomingHttpHeaders,
    @Param('id') id: string,
    @Param('weight') weight: string,
  ): Promise<void> {
    return this.#change(headers, { kind: 'weight', id, weight: numberIn(weight) });
  }

  /** While it is on others lead, and the broker goes on having everything. */
  @Put('members/:id/maintenance')
  @HttpCode(204)
  beginMaintenance(@Headers() headers: IncomingHttpHeaders, @Param('id') id: string): Promise<void> {
    return this.#change(headers, { kind: 'maintenance', id, isOn: true });
  }

  @Delete('members/:id/maintenance')
  @HttpCode(204)
  endMaintenance(@Headers() headers: IncomingHttpHeaders, @Param('id') id: string): Promise<void> {
    return this.#change(headers, { kind: 'maintenance', id, isOn: false });
  }

  /** It has to be one that decides for the partition. */
  @Put('partitions/:partition/leader/:id')
  @HttpCode(204)
  async lead(
    @Headers() headers: IncomingHttpHeaders,
    @Param('partition') partition: string,
    @Param('id') id: string,
  ): Promise<void> {
    const entry = leadBy(this.control.state, numberIn(partition), id);
    await this.control.propose({ ...entry, by: this.clients.nameOf(headers) });
  }

  /** Partitions stay where they are, until they may move again. */
  @Put('moves/paused')
  @HttpCode(204)
  pauseMoves(@Headers() headers: IncomingHttpHeaders): Promise<void> {
    return this.#change(headers, { kind: 'moves', arePaused: true });
  }

  @Delete('moves/paused')
  @HttpCode(204)
  resumeMoves(@Headers() headers: IncomingHttpHeaders): Promise<void> {
    return this.#change(headers, { kind: 'moves', arePaused: false });
  }

  /** How fast brokers copy history from each other. */
  @Put('moves/rate/:bytesPerSecond')
  @HttpCode(204)
  limitCopying(
    @Headers() headers: IncomingHttpHeaders,
    @Param('bytesPerSecond') bytesPerSecond: string,
  ): Promise<void> {
    return this.#change(headers, { kind: 'copying', bytesPerSecond: numberIn(bytesPerSecond) });
  }

  /** After an upgrade of all brokers: from now on none of an earlier release can be a member. */
  @Put('version/:version')
  @HttpCode(204)
  raiseVersion(@Headers() headers: IncomingHttpHeaders, @Param('version') version: string): Promise<void> {
    return this.#change(headers, { kind: 'version', version: numberIn(version) });
  }

  /** @throws {Fault} while another broker still copies what the one that is to leave may have. */
  #checkHistory(id: string): void {
    const { members } = this.view.read();
    const leaving = members.find((member) => member.id === id);
    // One that lacks some itself, or is gone, has nothing to wait for.
    if (leaving?.lacksUntil !== undefined || (leaving?.silentMs ?? Infinity) > SILENT_MS) return;
    const copying = members.find(({ state, lacksUntil }) => state === 'active' && lacksUntil !== undefined);
    if (copying === undefined) return;
    const detail = `${copying.id} still copies history from others; then this broker can leave`;
    throw new Fault('failed_precondition', detail, { reason: 'history_incomplete' });
  }

  #plan(entry: ControlEntry): ClusterPlan {
    return planOf(this.control.state, entry);
  }

  async #change(headers: IncomingHttpHeaders, entry: ControlEntry): Promise<void> {
    planOf(this.control.state, entry); // Throws what is wrong with it.
    await this.control.propose({ ...entry, by: this.clients.nameOf(headers) });
  }
}

/** @throws {Fault} `invalid_argument`: JSON has no other numbers. */
function numberIn(text: string): number {
  const number = Number(text);
  if (text.trim() !== '' && Number.isFinite(number) && number >= 0) return number;
  throw new Fault('invalid_argument', `${text} is no number from 0 on`, { reason: 'no_number' });
}
