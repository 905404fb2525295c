/**
 * The scan of imported samples. The parts of a host together hold every acknowledged sample in the range. A
 * sample may be in several parts, and the earliest part wins.
 *
 * Tested by samples.spec.ts and the simulation in libs/internal/testing/src/replica-simulation.
 */
import type { HostRecord } from '@ringwatch/partition';
import type { PageRange, SampleSeries, StoredPage, StoredPages } from '@ringwatch/samples';
import { HostScanner } from './host-scanner.ts';
import { SampleTail, type HostSampleTail, type SampleSources } from './sample-tail.ts';
import type { ScanEnd } from './scan.ts';

export interface SampleScan extends PageRange {
  /** Hosts that have never had samples are skipped. */
  readonly hosts: readonly HostRecord[];
  /** Selects the series of the log. Default: all. */
  readonly matchesKey?: ((key: string) => boolean) | undefined;
  /** If true, only the samples before each host's first log entry are certain to be returned. */
  readonly skipsLog?: boolean | undefined;
  /** Overrides `wants` for a host. It is called before each read of the host's store. */
  readonly wantsOf?: ((host: HostRecord) => Promise<PageRange['wants']>) | undefined;
  /** Called between steps. It yields to the event loop when a time slice ends, and throws to cancel. */
  readonly pause: () => Promise<void> | undefined;
}

/** A part of one host's samples. The parts of a host are consecutive, and the last has `isLast`. */
export interface HostSamplePart {
  readonly kind: 'host';
  readonly host: HostRecord;
  /** Whole pages as stored. They may have other series, and samples outside the range or the retention. */
  readonly pages: readonly StoredPage[];
  /**
   * The selected samples of the log, which rank after all pages. Only the last part has them. With
   * `isSchemasOnly`, their columns are empty.
   */
  readonly series: readonly SampleSeries[];
  readonly isLast: boolean;
}

export type SamplePart = HostSamplePart | ScanEnd;

type Segment = Pick<StoredPages, 'pages' | 'nextStart'>;

const HOSTS_AHEAD = 8;
const EMPTY: Segment = { pages: [], nextStart: undefined };

export function scanSamples(
  replica: SampleSources,
  scan: SampleScan,
): AsyncGenerator<SamplePart, void, undefined> {
  const { selects, isSchemasOnly, blocks } = scan;
  const ofSampleHosts = { ...scan, hosts: scan.hosts.filter(({ samples }) => samples !== undefined) };
  const scanner = new HostScanner<HostRecord, HostSampleTail, Segment, HostSamplePart>(
    replica.state,
    ofSampleHosts,
    {
      hostsAhead: HOSTS_AHEAD,
      emptySegment: EMPTY,
      openTail: () => new SampleTail(replica, scan),
      storeEndOf: ({ storeEnd }) => storeEnd,
      async readSegment({ host }, { history, check, start, end }) {
        const wants = scan.wantsOf ? await scan.wantsOf(host) : scan.wants;
        const stored = await history.target.samples?.pages(host.hostId, {
          start,
          end,
          wants,
          selects,
          isSchemasOnly,
          blocks,
        });
        check.add(stored ?? {});
        return stored ?? EMPTY;
      },
      partOf: ({ host, series }, { pages }, isLast) => ({
        kind: 'host',
        host,
        pages,
        series: isLast ? series : [],
        isLast,
      }),
    },
  );
  return scanner.parts();
}
