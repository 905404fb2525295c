/** Chooses the series of reports that a scan decodes. The port has applied only a part of the matchers. */
import type { SeriesKey } from '@ringwatch/metrics';
import { parseStoredKey, targetLabels } from '../../model/host-labels.ts';
import { KeySelection, type KeyRequest } from '../../model/key-selection.ts';
import { SeriesFilter } from '../../model/series-filter.ts';
import type { ScannedHost, ScannedSchema, ScanRequest, ScanTarget } from '../../port/scan-batch.ts';
import type { TimeUnit } from '../batch.ts';
import type { Feedback } from '../source.ts';

export interface ColumnScan extends ScanRequest, ScanTarget, Pick<Feedback, 'wants'> {
  readonly keys?: KeyRequest;
  /** `reports` adds the series `REPORTS_KEY`. */
  readonly content: 'samples' | 'reports';
  /**
   * With the content `reports`, that series comes in a batch of its own, so that the others can be tables.
   */
  readonly prefersTables?: boolean;
  /** Applies to the timestamps of reports. */
  readonly unit: TimeUnit;
}

export class ScanSelection {
  /** By hash: the schemas that the scan has sent so far. */
  readonly schemas = new Map<string, ScannedSchema>();
  readonly #filter: SeriesFilter;
  readonly #keys: KeySelection;
  readonly #parsedKeys = new Map<string, SeriesKey>();

  constructor(readonly scan: ColumnScan) {
    this.#filter = new SeriesFilter(scan.matchers);
    this.#keys = new KeySelection(scan.keys ?? {});
  }

  readonly parse = (key: string): SeriesKey => {
    const known = this.#parsedKeys.get(key);
    if (known !== undefined) return known;
    const parsed = parseStoredKey(key);
    this.#parsedKeys.set(key, parsed);
    return parsed;
  };

  /** Returns the test of the host's keys. */
  selectorOf({ hostId, labels }: ScannedHost): (key: string) => boolean {
    const target = this.#filter.hasLabelMatchers ? targetLabels(hostId, labels) : undefined;
    return (key) => {
      const isWanted = this.#keys.maySelect(key) && (this.scan.wants?.(hostId, key) ?? true);
      return isWanted && (target === undefined || this.#filter.matchesKey(target, this.parse(key)));
    };
  }

  /** Returns the position of each selected key among the schema's keys. */
  positionsIn(schema: ScannedSchema, selects: (key: string) => boolean): Map<string, number> {
    const narrowed = this.scan.keys?.metrics && new Set(this.#keys.keysIn(schema));
    const positions = new Map<string, number>();
    schema.keys.forEach((key, position) => {
      const isKept = narrowed?.has(key) ?? true;
      // Two stored keys may have the same canonical key.
      if (isKept && !positions.has(key) && selects(key)) positions.set(key, position);
    });
    return positions;
  }
}
