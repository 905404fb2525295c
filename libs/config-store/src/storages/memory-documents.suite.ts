/** Documents in memory, for the specs of tasks that follow the configuration. */
import type { ConfigReading } from '../config-reader.ts';
import type { ConfigDocument } from '../document.ts';
import type { Family, FamilyValue } from '../families.ts';
import type { FollowedDocuments } from './followed-documents.ts';

export class MemoryDocuments implements FollowedDocuments {
  /** False simulates a reader that has not loaded the configuration. */
  isLoaded = true;
  readonly #readings = new Map<string, Pick<ConfigReading, 'family' | 'key' | 'value'>>();
  readonly #listeners = new Set<(document: ConfigDocument<Family>) => void>();

  /** Without a value, deletes the document. */
  set<F extends Family>(family: F, key: string, value?: FamilyValue<F>): void {
    if (value === undefined) this.#readings.delete(`${family}/${key}`);
    else this.#readings.set(`${family}/${key}`, { family, key, value });
    for (const listener of this.#listeners) listener({ family, key } as ConfigDocument<Family>);
  }

  get<F extends Family>(family: F, key: string): ConfigReading<F> {
    const reading = this.isLoaded ? this.#readings.get(`${family}/${key}`) : undefined;
    return (reading ?? { family, key }) as ConfigReading<F>;
  }

  list<F extends Family>(family: F): readonly ConfigReading<F>[] {
    const readings = this.isLoaded ? [...this.#readings.values()] : [];
    return readings.filter((reading) => reading.family === family) as ConfigReading<F>[];
  }

  onChange(listener: (document: ConfigDocument<Family>) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async isAbsent(family: Family, key: string): Promise<boolean> {
    return !this.#readings.has(`${family}/${key}`);
  }
}
