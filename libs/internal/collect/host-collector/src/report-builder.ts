/**
 * Builds columnar reports from values by series key.
 *
 * Brokers store every schema that a host sends and limit new schemas per hour, so a schema is reused as long
 * as possible. A series that disappears becomes an absent value, and is dropped at the next schema change.
 */
import { packValues, schemaOf, type Labels, type Report, type Schema } from '@ringwatch/metrics';

export interface ReportSource {
  readonly hostId: string;
  readonly labels: Labels;
  readonly intervalMs: number;
}

export class ReportBuilder {
  readonly #source: ReportSource;
  #schema: Schema = schemaOf([]);

  constructor(source: ReportSource) {
    this.#source = source;
  }

  /** @param timestamp Unix seconds. */
  build(timestamp: number, values: ReadonlyMap<string, number>): Report {
    if (!this.#fitsSchema(values)) this.#schema = schemaOf([...values.keys()]);
    const schema = this.#schema;
    const columns = packValues(schema.keys.map((key) => values.get(key) ?? Number.NaN));
    return { ...this.#source, timestamp, schema, values: columns, late: false };
  }

  /** Gives the next report a schema with only its own series. */
  dropVanished(): void {
    this.#schema = schemaOf([]);
  }

  /** Whether the current schema has every key of `values`, and at most twice as many keys. */
  #fitsSchema(values: ReadonlyMap<string, number>): boolean {
    const { keys } = this.#schema;
    if (keys.length > values.size * 2) return false;
    let present = 0;
    for (const key of keys) if (values.has(key)) present++;
    return present === values.size;
  }
}
