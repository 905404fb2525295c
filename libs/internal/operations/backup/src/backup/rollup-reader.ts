/** Reads pages of hourly rollups. A page that is corrupt on one broker is requested from the others. */
import { EXIT, Failure, type BackupRoutes } from '@ringwatch/operator-client';

type RollupSource = Pick<BackupRoutes, 'readRollups'>;
type RollupPage = Awaited<ReturnType<RollupSource['readRollups']>>;

export class RollupReader {
  readonly #brokers: Set<RollupSource>;

  /** @param brokers in order of preference; at least one. */
  constructor(brokers: readonly RollupSource[]) {
    this.#brokers = new Set(brokers);
  }

  /** Returns the page with the fewest corrupt days. @throws {Failure} if no broker returns a page. */
  async read(hostId: string, start: number, isImported: boolean): Promise<RollupPage> {
    let best: RollupPage | undefined;
    let failure = new Failure('no broker is reachable; see ringwatch health', EXIT.unavailable);
    for (const broker of this.#brokers) {
      try {
        const page = await broker.readRollups(hostId, start, isImported);
        if (page.corruptDays.length === 0) return page;
        if (best === undefined || page.corruptDays.length < best.corruptDays.length) best = page;
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
        // A request waits a minute for an unavailable broker, which must not recur for every page.
        if (error.exitCode === EXIT.unavailable) this.#brokers.delete(broker);
        failure = error;
      }
    }
    if (best === undefined) throw failure;
    return best;
  }
}
