import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';

/** Frees 15 of every 16 buffers, and prints the MiB that the trim returns. */
const PROGRAM = `
  const { trimAllocator } = await import('${new URL('trim-allocator.ts', import.meta.url).href}');
  const buffers = Array.from({ length: 2_048 }, () => new Uint8Array(32_768).fill(1).buffer);
  for (const [i, buffer] of buffers.entries()) if (i % 16 !== 15) buffer.transfer(0);
  gc();
  gc();
  const before = process.memoryUsage.rss();
  const hasTrimmed = trimAllocator();
  console.log(JSON.stringify({ hasTrimmed, freedMib: (before - process.memoryUsage.rss()) / 2 ** 20 }));`;

function trimInChild(...flags: string[]): { hasTrimmed: boolean; freedMib: number; stderr: string } {
  const args = [...flags, '--expose-gc', '--input-type=module', '-e', PROGRAM];
  const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  return { ...(JSON.parse(stdout) as { hasTrimmed: boolean; freedMib: number }), stderr };
}

const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } };

test.runIf(header.glibcVersionRuntime)(
  'the memory between live buffers is returned without a warning',
  () => {
    const { freedMib, stderr } = trimInChild();
    expect(freedMib).toBeGreaterThan(40);
    expect(stderr).toBe('');
  },
);

test('a process without the foreign function interface keeps running', () => {
  expect(trimInChild('--no-experimental-ffi')).toMatchObject({ hasTrimmed: false, stderr: '' });
});
