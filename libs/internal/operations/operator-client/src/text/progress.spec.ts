import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { showProgress, startProgress } from './progress.ts';

const ERASE = '\r\u001B[K';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function start(isTTY: boolean, env = {}) {
  const written = { stdout: '', stderr: '' };
  const streamOf = (name: keyof typeof written) => ({
    isTTY,
    columns: 40,
    write: (chunk: string | Uint8Array) => Boolean((written[name] += Buffer.from(chunk).toString())),
  });
  const streams = { stdout: streamOf('stdout'), stderr: streamOf('stderr') };
  startProgress('store backup', { ...streams, env });
  return { written, ...streams };
}

test('a terminal shows progress after a second, on one line of standard error', () => {
  const { written } = start(true);
  vi.advanceTimersByTime(999);
  expect(written.stderr).toBe('');
  vi.advanceTimersByTime(1);
  showProgress(`3 of\n9 ${'x'.repeat(50)}`);
  vi.advanceTimersByTime(1_000);
  const second = 'store backup (2 s): 3 of\\n9 xxxxxxxxxxx';
  expect(written).toEqual({ stdout: '', stderr: `${ERASE}store backup (1 s)${ERASE}${second}` });
});

test('a warning erases the line, and the result ends it', () => {
  const { written, stdout, stderr } = start(true);
  vi.advanceTimersByTime(1_000);
  stderr.write('warning\n');
  vi.advanceTimersByTime(1_000);
  stdout.write('done\n');
  vi.advanceTimersByTime(5_000);
  expect(written.stderr.split(ERASE)).toEqual([
    '',
    'store backup (1 s)',
    'warning\n',
    'store backup (2 s)',
    '',
  ]);
});

test.each([
  ['a pipe', false, {}],
  ['a dumb terminal', true, { TERM: 'dumb' }],
])('%s gets no progress line', (_, isTTY, env) => {
  const { written } = start(isTTY, env);
  const logged: string[] = [];
  showProgress('1 of 2', (line) => logged.push(line));
  vi.advanceTimersByTime(5_000);
  expect([written.stderr, logged]).toEqual(['', ['1 of 2']]);
});
