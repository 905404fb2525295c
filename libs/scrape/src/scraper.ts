/** Runs one scrape loop for each distinct target of several discovery sources. */
import type { TargetHealth, TargetReport } from './listing/target-report.ts';
import { ScrapeLoop, type ScrapeOptions } from './scrape-loop.ts';
import { redactUrl, type Discovery, type Target } from './target.ts';

/** Maximum targets of one scraper. */
export const TARGETS_MAX = 10_000;
/** Maximum discovery problems that are kept and logged at a time. */
const PROBLEMS_MAX = 20;

export class Scraper {
  readonly #options: ScrapeOptions;
  readonly #sources = new Map<string, Discovery>();
  readonly #loops = new Map<string, ScrapeLoop>();
  #problems: readonly string[] = [];
  #revision = 0;
  #isClosed = false;

  constructor(options: ScrapeOptions) {
    this.#options = options;
  }

  /** The reasons why some configured targets are not scraped. Each is logged when it first occurs. */
  get problems(): readonly string[] {
    return this.#problems;
  }

  /** Increases when the targets or their health change. */
  get revision(): number {
    return this.#revision;
  }

  report(): TargetReport {
    return {
      active: [...this.#loops.values()].flatMap((loop) => (loop.isRemoved ? [] : loop.describe())),
      dropped: [...this.#sources.values()].flatMap(({ dropped }) => dropped ?? []),
      problems: this.#problems,
    };
  }

  countTargets(health: TargetHealth): number {
    return [...this.#loops.values()].filter((loop) => !loop.isRemoved && loop.health === health).length;
  }

  /** Replaces the targets of `source`. A target that no source lists any more is marked as stale. */
  setTargets(source: string, discovery: Discovery): void {
    if (this.#isClosed) return;
    this.#sources.set(source, discovery);
    this.#revision++;
    const { targets, problems } = mergeDiscoveries([...this.#sources.values()]);
    const { logger } = this.#options;
    let added = 0;
    let removed = 0;
    for (const [id, loop] of this.#loops) {
      if (targets.has(id) || loop.isRemoved) continue;
      loop.remove(() => this.#loops.delete(id));
      removed++;
    }
    for (const [id, target] of targets) {
      const loop = this.#loops.get(id);
      if (loop === undefined || loop.isRemoved) added++;
      if (loop === undefined)
        this.#loops.set(id, new ScrapeLoop(target, this.#options, () => this.#revision++));
      else loop.update(target);
    }
    if (added + removed > 0)
      logger.info({ source, added, removed, targets: targets.size }, 'scrape targets changed');
    for (const detail of problems)
      if (!this.#problems.includes(detail)) logger.warn({ detail }, 'target discovery has a problem');
    this.#problems = problems;
  }

  close(): void {
    this.#isClosed = true;
    for (const loop of this.#loops.values()) loop.stop();
  }
}

function mergeDiscoveries(sources: readonly Discovery[]): {
  targets: ReadonlyMap<string, Target>;
  problems: readonly string[];
} {
  const targets = new Map<string, Target>();
  const problems = sources.flatMap((source) => source.problems);
  for (const target of sources.flatMap((source) => source.targets)) {
    // Prometheus scrapes every URL, even under equal labels.
    const id = target.policy === undefined ? target.id : `${target.id} ${target.url}`;
    const first = targets.get(id);
    if (first === undefined && targets.size === TARGETS_MAX) {
      problems.unshift(`only the first ${TARGETS_MAX} targets are scraped; divide them among several agents`);
      break;
    }
    if (first === undefined) targets.set(id, target);
    else if (first.url !== target.url) {
      const [url, other] = [redactUrl(target.url), redactUrl(first.url)];
      problems.push(`${url} is not scraped: it has the same labels as ${other}; give it another job`);
    }
  }
  return { targets, problems: [...new Set(problems)].slice(0, PROBLEMS_MAX) };
}
