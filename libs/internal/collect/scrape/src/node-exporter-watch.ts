/**
 * Decides whether a scraped node exporter replaces the aliases of the agent's own series.
 *
 * 1. Any node exporter in a `prometheus.yml` does, because the rules of that file expect only its targets.
 *    Among other targets, only a node exporter of the agent's own host does.
 * 2. The decision lasts while that job or target is configured, also across restarts. `absent` therefore
 *    keeps firing for a dead exporter.
 * 3. At the first start, aliases wait for the first scrapes of the jobs, so that no sum is briefly doubled.
 */
import { readFileSync } from 'node:fs';
import type { Clock, Logger } from '@ringwatch/kernel';
import { replaceFile } from '@ringwatch/kernel/system';
import { EXPORTER_ALIASES, metricName } from '@ringwatch/metrics';
import { hostOfKey, type KeyList } from '@ringwatch/samples';
import { formatJobSource, type Scraper } from './scraper.ts';
import type { Scrape } from './target-series.ts';
import type { Target } from './target.ts';

export interface NodeExporterWatchOptions {
  /** A JSON array of the sources and target ids that have had a node exporter. */
  readonly file: string;
  readonly hostId: string;
  readonly scraper: Pick<Scraper, 'isConfigured' | 'awaitsFirstJobScrape'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

const ALIAS_NAMES = new Set(EXPORTER_ALIASES.map(({ name }) => name));
const FIRST_SCRAPES_WAIT_MS_MAX = 120_000;
const REMEMBERED_MAX = 1_000;

export class NodeExporterWatch {
  #ids: readonly string[];
  /** The lists without a series of a node exporter. */
  readonly #examined = new WeakSet<KeyList>();
  #saving = Promise.resolve();
  readonly #waitsUntilMs: number;

  constructor(private readonly options: NodeExporterWatchOptions) {
    const saved = readIds(options.file);
    this.#ids = saved ?? [];
    this.#waitsUntilMs = options.clock.monotonicMs() + (saved === undefined ? FIRST_SCRAPES_WAIT_MS_MAX : 0);
    if (saved === undefined) this.#save();
  }

  get replacesAliases(): boolean {
    const { scraper, clock } = this.options;
    if (this.#ids.some((id) => scraper.isConfigured(id))) return true;
    return clock.monotonicMs() < this.#waitsUntilMs && scraper.awaitsFirstJobScrape;
  }

  observe({ groups }: Scrape, target: Target): void {
    const { origin } = target;
    if (origin === undefined && target.hostId !== this.options.hostId) return;
    const id = origin === undefined ? target.id : formatJobSource(origin.job);
    if (this.#ids.includes(id)) return;
    if (!groups.some(({ list }) => this.#showsNodeExporter(list, target))) return;
    this.#ids = [...this.#ids, id].slice(-REMEMBERED_MAX);
    this.#save();
  }

  /** Resolves once the file is written. */
  close(): Promise<void> {
    return this.#saving;
  }

  #showsNodeExporter(list: KeyList, { hostId }: Target): boolean {
    if (this.#examined.has(list)) return false;
    const isAliased = (key: string): boolean => key.startsWith('node_') && ALIAS_NAMES.has(metricName(key));
    const isFound = list.readKeys().some((key) => isAliased(key) && hostOfKey(key) === hostId);
    if (!isFound) this.#examined.add(list);
    return isFound;
  }

  #save(): void {
    const { file, logger } = this.options;
    this.#saving = this.#saving
      .then(() => replaceFile(file, JSON.stringify(this.#ids)))
      .catch((error: unknown) => logger.warn({ error, file }, 'cannot save the list of node exporters'));
  }
}

/** An unreadable file counts as absent, because the next scrapes rebuild it. */
function readIds(file: string): string[] | undefined {
  try {
    const ids: unknown = JSON.parse(readFileSync(file, 'utf8'));
    return Array.isArray(ids) ? ids.map(String) : undefined;
  } catch {
    return undefined;
  }
}
