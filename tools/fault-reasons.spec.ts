import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { findReasons } from './fault-reasons.ts';

function readPage(name: string): string {
  return readFileSync(new URL(`../docs/reference/${name}.md`, import.meta.url), 'utf8');
}

test('reasons are found behind constants, helpers and subclasses, but not outside faults', () => {
  const path = join(mkdtempSync(join(tmpdir(), 'ringwatch-reasons-')), 'source.ts');
  const source = `
    const FULL = 'full';
    new Fault('unavailable', 'text', { reason: kind === 'disk' ? FULL : 'busy' });
    const invalid = (detail, reason = 'bad') => new Fault('invalid_argument', detail, { reason });
    invalid('text', 'worse');
    class Gone extends Fault { constructor(reason) { super('not_found', 'text', { reason }); } }
    new Gone('gone');
    counter.inc({ reason: 'label' });`;
  writeFileSync(path, source);
  expect(Object.fromEntries(findReasons([path]))).toEqual({
    unavailable: new Set(['full', 'busy']),
    invalid_argument: new Set(['bad', 'worse']),
    not_found: new Set(['gone']),
  });
});

test.each(['errors', 'ingest-api', 'configuration-api'])(
  'every reason that %s.md explains exists',
  (name) => {
    const tables = readPage(name).match(/^\| Reason \|.*\n\|-.*(\n\|.*)+/gm) ?? [];
    const cells = tables.flatMap((table) => table.match(/^\|[^|]+/gm) ?? []);
    const explained = cells.flatMap((cell) => cell.match(/`\w+`/g) ?? []);
    const [, generated = ''] = readPage('errors').split('## All codes and reasons');
    expect(explained).not.toEqual([]);
    expect(explained.filter((reason) => !generated.includes(reason))).toEqual([]);
  },
);
