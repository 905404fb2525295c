/** The descriptions of metric families. The last description of a name in log order wins. */
import type { MetricMetadata } from '@ringwatch/samples';

/** The number of families per partition. Beyond it, the family that changed longest ago is dropped. */
export const METADATA_MAX = 10_000;
/** The length of each field. A longer help text is truncated, and other long fields are not stored. */
export const METADATA_LENGTH_MAX = 2_048;

export class MetadataTable {
  readonly #byName = new Map<string, MetricMetadata>();

  get size(): number {
    return this.#byName.size;
  }

  get(name: string): MetricMetadata | undefined {
    return this.#byName.get(name);
  }

  /** Yields the families in the order of their last change. */
  values(): IterableIterator<MetricMetadata> {
    return this.#byName.values();
  }

  /** Returns the descriptions that an entry must log. Senders repeat all descriptions periodically. */
  changesOf(given: readonly MetricMetadata[]): MetricMetadata[] {
    const changes: MetricMetadata[] = [];
    for (const { name, type, help: text, unit } of new Map(given.map((one) => [one.name, one])).values()) {
      if (Math.max(name.length, type.length, unit.length) > METADATA_LENGTH_MAX) continue;
      const [known, help] = [this.#byName.get(name), text.slice(0, METADATA_LENGTH_MAX)];
      if (known?.type !== type || known.help !== help || known.unit !== unit)
        changes.push({ name, type, help, unit });
    }
    return changes.slice(-METADATA_MAX);
  }

  apply(changes: readonly MetricMetadata[]): void {
    for (const metadata of changes) {
      this.#byName.delete(metadata.name);
      this.#byName.set(metadata.name, metadata);
    }
    for (const oldest of this.#byName.keys()) {
      if (this.#byName.size <= METADATA_MAX) break;
      this.#byName.delete(oldest);
    }
  }
}
