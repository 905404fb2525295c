import { Fault } from '@ringwatch/kernel';
import type { Schema } from '@ringwatch/metrics';
import type { SummaryRead, SummaryWrite, SummaryKey, SummaryValues } from '../index.ts';

/** Keeps summaries in memory, without expiry. */
export class MemorySummaryValues implements SummaryValues {
  readonly #values = new Map<string, Uint8Array>();
  readonly #schemas = new Map<string, Schema>();

  async read(asked: readonly SummaryRead[]): Promise<(Uint8Array | undefined)[]> {
    return asked.map(({ place, span }) => {
      const value = this.#values.get(JSON.stringify(place));
      return span === undefined ? value : value?.subarray(span.at, span.at + span.bytes);
    });
  }

  async write(values: readonly SummaryWrite[]): Promise<boolean[]> {
    return values.map(({ place, bytes, known }) => {
      const key = JSON.stringify(place);
      const there = this.#values.get(key);
      if (known !== undefined && String(there) !== String(known.value)) return false;
      this.#values.set(key, bytes);
      return true;
    });
  }

  async remove(places: readonly SummaryKey[]): Promise<void> {
    for (const place of places) this.#values.delete(JSON.stringify(place));
  }

  async schema(hash: string): Promise<Schema> {
    const schema = this.#schemas.get(hash);
    if (schema === undefined) throw new Fault('data_loss', `schema ${hash} is lost`);
    return schema;
  }

  async keepSchemas(schemas: Iterable<Schema>): Promise<void> {
    for (const schema of schemas) this.#schemas.set(schema.hash, schema);
  }
}
