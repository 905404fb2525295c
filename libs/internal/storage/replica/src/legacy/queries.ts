/** The queries of release 0.3.0, which read a {@link StorageTarget}. */
import { HourQuery as PortHourQuery, type HourQueryOptions } from '../read/hour-query.ts';
import { RecentQuery as PortRecentQuery } from '../read/recent-query.ts';
import type { ReportSources } from '../read/report-sources.ts';
import type { History } from '../target.ts';
import { adaptHistory, adaptPlaces } from './adapt-target.ts';
import type { StorageTarget } from './storage-target.ts';

interface ReleasedRecentOptions extends Omit<ReportSources, 'historiesOf'> {
  readonly historiesOf: (hostId: string) => readonly History<StorageTarget>[];
}

export class RecentQuery extends PortRecentQuery {
  constructor(options: ReleasedRecentOptions) {
    super({ ...options, historiesOf: (hostId) => options.historiesOf(hostId).map(adaptHistory) });
  }
}

interface ReleasedHourOptions extends Omit<HourQueryOptions, 'placeOf'> {
  readonly placeOf: (hostId: string) => History<StorageTarget> | undefined;
}

export class HourQuery extends PortHourQuery {
  constructor(options: ReleasedHourOptions) {
    super({ ...options, placeOf: adaptPlaces(options.placeOf) });
  }
}
