import { Readable } from 'node:stream';
import { afterEach, expect, test, vi } from 'vitest';
import { ringwatch, serve } from '../command-line.suite.ts';

afterEach(() => vi.restoreAllMocks());

const PREVIEW = {
  series: 21,
  hosts: 1,
  wholeReportHosts: 0,
  derivedSeries: 0,
  start: '2026-01-01T10:20:00.000Z',
  end: null,
  rollupStart: '2026-01-01T10:00:00.000Z',
  rollupEnd: null,
  exampleSeries: ['x{user="\u001B[2J"}'],
  exampleHosts: ['web'],
};

async function run(answer: string | undefined, ...flags: string[]) {
  const input = Object.assign(Readable.from([answer ?? 'y\n']), { isTTY: answer !== undefined });
  vi.spyOn(process, 'stdin', 'get').mockReturnValue(input as never);
  const { address, requests } = await serve(() => ({ status: 'success', data: PREVIEW }));
  const outcome = await ringwatch('series', 'delete', 'x', ...flags, '--gateway', address);
  return { ...outcome, isDeleted: requests.some((request) => request.endsWith('/delete_series')) };
}

test('the preview has the series, the hosts and both ranges, and no control characters', async () => {
  const { stdout, isDeleted } = await run('y\n', '--dry-run', '--yes');
  expect(stdout).toMatch(/^Series: 21\n.*\n {2}and 20 more\nHosts: 1\n {2}web\nRange: from 2026-01-01T10:20/);
  expect(stdout).toContain('only as a rollup is deleted whole: from 2026-01-01T10:00');
  expect([stdout.includes('\u001B'), isDeleted]).toEqual([false, false]);
});

test.each([
  ['y\n', [], true],
  ['\n', [], false],
  [undefined, [], false],
  [undefined, ['--yes'], true],
])('with the answer %j and the flags %j, deleting is %s', async (answer, flags, expected) => {
  const { isDeleted, error } = await run(answer, ...flags);
  expect([isDeleted, error === undefined]).toEqual([expected, expected]);
});
