import { jsonText } from '@ringwatch/live';
import { toPlain, valueAt, type Report } from '@ringwatch/metrics';

const NO_METRICS = { hash: '', keys: [] };

/** Encodes reports as lines of JSON. It quotes the keys of a schema once, and builds no object of metrics. */
export class LineEncoder {
  #schemaHash = '';
  #quotedKeys: readonly string[] = [];

  encode(report: Report): string {
    const { hash, keys } = report.schema;
    if (hash !== this.#schemaHash) this.#quotedKeys = keys.map((key) => `${JSON.stringify(key)}:`);
    this.#schemaHash = hash;
    const cells: string[] = [];
    for (let column = 0; column < keys.length; column++) {
      const value = valueAt(report, column);
      if (Number.isNaN(value)) continue;
      cells.push(
        `${this.#quotedKeys[column]}${Number.isFinite(value) && value !== 0 ? value : jsonText(value)}`,
      );
    }
    const head = jsonText({ ...toPlain({ ...report, schema: NO_METRICS }), metrics: undefined });
    return `${head.slice(0, -1)},"metrics":{${cells.join(',')}}}\n`;
  }
}
