/** The enrolled hosts of a system that runs without `--listen`. They can be listed and removed. */
import type { Clock } from '@ringwatch/kernel';
import { listEnrolment, releaseHost, revokeHost, type EnrolmentListing } from './enrolment-rules.ts';
import { RulesFile } from './rules-file.ts';

export class ClosedEnrolment {
  readonly #rules: RulesFile;

  constructor(
    accessFile: string,
    private readonly clock: Clock,
  ) {
    this.#rules = new RulesFile(accessFile, clock);
  }

  async list(): Promise<EnrolmentListing> {
    return listEnrolment(await this.#rules.read(), this.clock.nowMs());
  }

  revokeHost(hostId: string): Promise<void> {
    return this.#rules.update((rules) => revokeHost(rules, hostId, this.clock.nowMs()));
  }

  releaseHost(hostId: string): Promise<void> {
    return this.#rules.update((rules) => releaseHost(rules, hostId, this.clock.nowMs()));
  }
}
