/** A report in each line, as `POST /api/v1/reports` takes them: nothing is left out. */
import { encodeJsonReport } from '@ringwatch/metrics';
import { Failure } from '../broker-api.ts';
import type { ReportFormat } from './report-format.ts';
import { linesOf, textParts } from './text-file.ts';

export const ndjsonFormat: ReportFormat = {
  encode(pages) {
    return textParts(pages, (report) => `${encodeJsonReport(report).toString()}\n`);
  },

  async *decode(file) {
    let number = 0;
    for await (const lines of linesOf(file)) {
      const parsed: unknown[] = [];
      for (const line of lines) {
        number++;
        if (line.trim() !== '') parsed.push(parse(line, number, file));
      }
      yield parsed;
    }
  },
};

function parse(line: string, number: number, file: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    throw new Failure(`line ${number} of ${file} is not JSON`);
  }
}
