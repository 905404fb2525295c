import { formatSeriesKey } from '@ringwatch/metrics';
import { expect, test } from 'vitest';
import { labelLookupOf } from './key-label.ts';

const TEXTS = ['plain', 'exported_job', 'a.b', ',job=', '{job=', ',job="x"', '\\', '=', ',', '}'];

test.each(TEXTS)('the text %s in a name or a value does not mislead the lookup', (text) => {
  for (const job of [undefined, ...TEXTS]) {
    const own: Record<string, string> = job === undefined ? {} : { job };
    const keys = [
      formatSeriesKey(text, own),
      formatSeriesKey('m', { [text]: 'v', ...own }),
      formatSeriesKey('m', { a: text, z: text, ...own }),
    ];
    expect(keys.map((key) => labelLookupOf(key)('job'))).toEqual([job, job, job]);
  }
});
