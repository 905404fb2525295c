/** One JSON report per line, as `POST /api/v1/reports` accepts it. This format keeps every field. */
import { toFault } from '@ringwatch/kernel';
import { parseJson } from '@ringwatch/kernel/text';
import { encodeJsonReport } from '@ringwatch/metrics';
import { Failure } from '@ringwatch/operator-client';
import type { ReportFormat } from './report-format.ts';
import { linesOf, sourceOf, textParts } from './text-file.ts';

const ONE_PER_LINE = 'NDJSON has one complete report on each line; convert other JSON with jq -c';

export const ndjsonFormat: ReportFormat = {
  encode(pages) {
    return textParts(pages, (report) => `${encodeJsonReport(report).toString()}\n`);
  },

  async *decode(file, options = {}) {
    const source = sourceOf(file);
    let number = 0;
    for await (const texts of linesOf(file, options)) {
      const reports: unknown[] = [];
      const lines: number[] = [];
      for (const text of texts) {
        number++;
        if (text.trim() === '') continue;
        reports.push(parseLine(text, source, number));
        lines.push(number);
      }
      yield Object.assign(reports, { lines });
    }
  },
};

function parseLine(text: string, source: string, line: number): unknown {
  if (/^\s*(\[|\{\s*$)/.test(text)) throw new Failure(`${source}, line ${line}: ${ONE_PER_LINE}`);
  try {
    // Concatenated files have a BOM at the start of each part.
    return parseJson(text.replace(/^\uFEFF/, ''), { source, firstLine: line });
  } catch (error) {
    throw new Failure(toFault(error).detail);
  }
}
