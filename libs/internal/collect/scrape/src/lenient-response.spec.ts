import { expect, test } from 'vitest';
import { importWithBug, type PlantedBug } from '../../../../../tools/services/planted-bug.mjs';
import { HEADS } from './checks/sites.suite.ts';
import { seededChoice, SEEDS } from './differential/choices.suite.ts';
import { HEAD_BYTES_MAX, HeadReader } from './lenient-response.ts';

/** Returns the bytes that Node's parser receives, or the error. */
function rewrite(reader: HeadReader, response: string, nextSize: () => number): string {
  const bytes = Buffer.from(response, 'latin1');
  try {
    for (let start = 0; start < bytes.length;) {
      const end = start + nextSize();
      const rewritten = reader.push(bytes.subarray(start, end));
      if (rewritten !== undefined) return Buffer.concat([rewritten, bytes.subarray(end)]).toString('latin1');
      start = end;
    }
    return 'incomplete';
  } catch (error) {
    return String(error);
  }
}

/** Returns the responses that are refused, or whose result depends on the sizes of their packets. */
function listViolations(Reader: typeof HeadReader, seed: number): string[] {
  const choose = seededChoice(seed);
  return HEADS.filter(([, , response]) => {
    const whole = rewrite(new Reader(), response as string, () => Infinity);
    const split = rewrite(new Reader(), response as string, () => choose([1, 1, 2, 3, 7, 40]));
    const bytewise = rewrite(new Reader(), response as string, () => 1);
    return !whole.startsWith('HTTP/') || split !== whole || bytewise !== whole;
  }).map(([name]) => name);
}

test.each(SEEDS)('a head is rewritten alike however seed %i splits it', (seed) => {
  expect(listViolations(HeadReader, seed)).toEqual([]);
});

test.for<PlantedBug>([
  ['lenient-response.ts', 'this.#partialLine +=', 'this.#partialLine ='],
  ['lenient-response.ts', 'data.subarray(end)', 'Buffer.alloc(0)'],
])('the comparison finds a bug in %s: %s', async (bug) => {
  const sources = new URL('.', import.meta.url);
  const planted = await importWithBug<{ HeadReader: typeof HeadReader }>(sources, bug, 'lenient-response.ts');
  expect(listViolations(planted.HeadReader, 1)).toContain('two equal lengths');
});

test.each([
  ['one header', `HTTP/1.1 200 OK\r\nA: ${'b'.repeat(HEAD_BYTES_MAX)}`],
  ['interim responses', 'HTTP/1.1 100 Continue\r\n\r\n'.repeat(HEAD_BYTES_MAX / 20)],
])('the limit applies to %s', (_, response) => {
  expect(rewrite(new HeadReader(), response, () => 65_536)).toContain(`exceed ${HEAD_BYTES_MAX} bytes`);
});
