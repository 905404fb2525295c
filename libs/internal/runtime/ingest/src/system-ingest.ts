/**
 * The write path for self-reports, the metrics that ringwatch's processes report about themselves. It
 * bypasses client rate limits, fair queueing, configured report limits and the report counters.
 *
 * Tested by system-ingest.spec.ts.
 */
import type { Batch, BatchAck } from '@ringwatch/contracts';
import { Fault, isSystemHost, SYSTEM_HOST_PREFIX } from '@ringwatch/kernel';
import { DEFAULT_LIMITS } from '@ringwatch/metrics';
import { countReports } from './fair-ingest.ts';
import { Ingest, type IngestOptions } from './ingest.ts';

export type SystemIngestOptions = Pick<IngestOptions, 'partitions' | 'settings' | 'clock' | 'meter'>;

/** The process that a certificate identifies. */
export interface ReportingProcess {
  readonly role: string;
  readonly name: string;
}

export class SystemIngest {
  readonly #ingest: Ingest;

  constructor(options: SystemIngestOptions) {
    const { partitions, settings, clock, meter } = options;
    this.#ingest = new Ingest({
      partitions,
      clock,
      meter,
      settings: {
        current: { limits: DEFAULT_LIMITS },
        keptMsMin: 0,
        keptMsOf: (hostId) => settings.keptMsOf(hostId),
      },
      onResult: () => undefined,
      acceptsSystemHosts: true,
    });
  }

  /**
   * Stores a batch and returns an outcome per report.
   * @param caller the only process that the batch may describe. Undefined allows every system host.
   */
  async storeBatch(batch: Batch, caller?: ReportingProcess): Promise<BatchAck> {
    this.#ingest.checkCount(countReports(batch));
    const own = caller && `${SYSTEM_HOST_PREFIX}${caller.role}/${caller.name}`;
    const hostFault = (hostId: string): Fault | undefined => {
      if (own === undefined ? isSystemHost(hostId) : hostId === own) return undefined;
      const detail = `this client may send self-reports only for ${own ?? `${SYSTEM_HOST_PREFIX}*`}`;
      return new Fault('permission_denied', detail, { reason: 'host_not_permitted' });
    };
    return this.#ingest.storeBatch(batch, { sender: 'ringwatch', hostFault });
  }
}
