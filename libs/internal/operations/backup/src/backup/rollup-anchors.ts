/** Rollups bypass the log, so a restore also sends the samples that recreate their hosts' records. */
import { rollupRecordFromJson } from '@ringwatch/metrics';
import type { HostRollups } from '@ringwatch/operator-client';
import { HostAnchors, pageOfRecord, toSampleLines, type SampleLine } from '@ringwatch/samples';

export class RollupAnchors {
  readonly #byHost = new Map<string, HostAnchors>();

  get hostCount(): number {
    return this.#byHost.size;
  }

  add({ hostId, records }: HostRollups): void {
    const anchors = this.#byHost.getOrInsertComputed(hostId, () => new HostAnchors(hostId));
    for (const record of records) anchors.add(pageOfRecord(rollupRecordFromJson(record)));
  }

  async *pages(): AsyncGenerator<readonly SampleLine[]> {
    for (const anchors of this.#byHost.values())
      yield anchors.all.flatMap(({ key, timeMs, value }) => [
        ...toSampleLines({ key, timestamps: Float64Array.of(timeMs), values: Float64Array.of(value) }),
      ]);
  }
}
