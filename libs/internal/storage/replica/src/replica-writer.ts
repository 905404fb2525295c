/** The writes of a partition. Only its leader accepts them, and none of them waits for a target. */
import { Fault } from '@ringwatch/kernel';
import type { Selection } from '@ringwatch/metrics';
import type {
  CatalogueEntry,
  DeleteSeries,
  PartitionState,
  RestoredPast,
  RetireHost,
} from '@ringwatch/partition';
import { checkRetirement } from './check-retirement.ts';
import { checkDeletion } from './deletion/deletion-checks.ts';
import { admit, admitSamples, logFull, paced } from './log/admission.ts';
import type { ReplicaOptions } from './replica-options.ts';
import type { SampleOutcome, SampleWrite } from './log/sample-submissions.ts';
import type { Outcome } from './log/submissions.ts';
import type { Targets } from './flush/targets.ts';
import type { Leadership } from './leadership.ts';

export class ReplicaWriter {
  constructor(
    private readonly options: Pick<ReplicaOptions, 'clock' | 'random' | 'state'>,
    private readonly leadership: Pick<Leadership, 'leader' | 'refusal'>,
    private readonly targets: Pick<Targets, 'fillOf' | 'deletedIndex'>,
  ) {}

  /** The state against which writes are checked. */
  get state(): PartitionState {
    return this.options.state;
  }

  /**
   * Stores reports, and resolves when they are committed and applied.
   * @throws {Fault} `unavailable` with reason `not_leader`, or `log_full` if the targets of all the reports
   * are too far behind; or the log's own fault.
   */
  submit(selection: Selection): Promise<Outcome> {
    const { leader } = this.leadership;
    if (leader === undefined) return Promise.reject(this.leadership.refusal);
    const { taken, fill, outcomeOf } = admit(selection, this.state.routes, (cluster) =>
      this.targets.fillOf(cluster),
    );
    if (taken === undefined) return Promise.reject(logFull(this.options.random));
    const submitted = leader.submit(taken);
    return paced(outcomeOf === undefined ? submitted : submitted.then(outcomeOf), fill, this.options.clock);
  }

  /**
   * Stores imported samples, and resolves when they are committed and applied.
   * @throws {Fault} as {@link submit}. A part may have been stored, and a retry is idempotent.
   */
  submitSamples(write: SampleWrite): Promise<SampleOutcome> {
    const { leader } = this.leadership;
    if (leader === undefined) return Promise.reject(this.leadership.refusal);
    const fillOf = (hostId: string): number =>
      this.targets.fillOf(this.state.routes.clusterAt(hostId, Infinity));
    return admitSamples(write, fillOf, (admitted) => leader.samples.submit(admitted), this.options);
  }

  /**
   * Deletes a host on a client's request. Its record and recent reports go immediately, and its history when
   * the flusher reaches the entry. Resolves with the log index.
   * @param by the client's name.
   * @throws {Fault} `not_found` / `host_not_found`.
   */
  async deleteHost(hostId: string, by = ''): Promise<number> {
    const { leader } = this.leadership;
    if (leader === undefined) throw this.leadership.refusal;
    if (this.state.hosts.get(hostId) === undefined) throw hostNotFound(hostId);
    return leader.propose('forget', { hostIds: [hostId], by });
  }

  /**
   * Retires a host, and resolves with the log index. It is idempotent.
   * @throws {Fault} `not_found` / `host_not_found`, or as {@link checkRetirement}.
   */
  async retireHost(request: RetireHost): Promise<number> {
    const { leader } = this.leadership;
    if (leader === undefined) throw this.leadership.refusal;
    const host = this.state.hosts.get(request.hostId);
    if (host === undefined) throw hostNotFound(request.hostId);
    checkRetirement(host, request);
    return leader.propose('retire', request);
  }

  /**
   * Deletes series. They are hidden when it resolves with the log index, and removed later.
   * @throws {Fault} as {@link checkDeletion}, or `unavailable` / `not_leader`. A retry is idempotent.
   */
  async deleteSeries(deletion: DeleteSeries): Promise<number> {
    const { leader } = this.leadership;
    if (leader === undefined) throw this.leadership.refusal;
    const { seriesDeletions, firstIndex } = this.state;
    checkDeletion(seriesDeletions, deletion, Math.min(firstIndex, this.targets.deletedIndex + 1));
    return leader.propose('delete-series', deletion);
  }

  async restorePast(past: RestoredPast): Promise<void> {
    const { leader } = this.leadership;
    if (leader === undefined) throw this.leadership.refusal;
    await leader.propose('past', past);
  }

  /** Resolves when the log has the routes in force, which the next maintenance would otherwise log. */
  async logSettings(): Promise<void> {
    await this.leadership.leader?.logSettings();
  }

  /** Drops the routes before those of the log index `since`. */
  async detachFormerRoutes(since: number): Promise<void> {
    const { leader } = this.leadership;
    if (leader === undefined) throw this.leadership.refusal;
    await leader.propose('detach', { since });
  }

  /** Resolves with the entry's index. */
  async changeCatalogue(entry: CatalogueEntry): Promise<number> {
    const { leader } = this.leadership;
    if (leader === undefined) throw this.leadership.refusal;
    return leader.propose('catalogue', entry);
  }
}

function hostNotFound(hostId: string): Fault {
  return new Fault('not_found', `no host ${JSON.stringify(hostId)} has reported`, {
    reason: 'host_not_found',
  });
}
