import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../../tools/services/planted-bug.mjs';
import { Link, report, update } from './link.suite.ts';
import { COPY_BYTES_PER_SECOND, LOSSY_COPY_BYTES_PER_SECOND } from './redundancy.ts';

test.for([0, 1, 2])('a report arrives once, without a repair, if %i of its datagrams are lost', (lost) => {
  const link = new Link();
  link.send(update([report('a', 1)]));
  for (let tick = 0; tick < 5; tick++) link.advance(20);
  expect(link.datagrams).toHaveLength(3);
  link.deliver(link.datagrams.slice(lost));
  expect(link.reports).toEqual([report('a', 1)]);
});

test('copies stay within a budget, which grows for a minute after a loss', () => {
  const link = new Link();
  const measureCopyBytes = (lost: number): number => {
    for (let host = 0; host < 200; host++) link.send(update([report(`h${host}`, link.nowMs, 50)]));
    link.deliver(link.datagrams.splice(0).slice(lost));
    link.advance(0);
    link.advance(1_000);
    return link.datagrams.splice(0).reduce((bytes, { length }) => bytes + length, 0);
  };
  expect(measureCopyBytes(1)).toBeLessThanOrEqual(COPY_BYTES_PER_SECOND);
  link.advance(1_000);
  const lossyBytes = measureCopyBytes(0);
  expect(lossyBytes).toBeGreaterThan(LOSSY_COPY_BYTES_PER_SECOND);
  expect(lossyBytes).toBeLessThanOrEqual(LOSSY_COPY_BYTES_PER_SECOND + COPY_BYTES_PER_SECOND);
  link.advance(60_000);
  expect(measureCopyBytes(0)).toBeLessThanOrEqual(COPY_BYTES_PER_SECOND);
});

/** Sends for a minute over a link with 20% spare capacity, and returns the length of its queue. */
function runSlowLink(link: Link): number {
  for (let step = 0; step < 1_200; step++) {
    if (step % 6 === 0) link.send(update([report('a', step)]));
    if (step % 5 === 0) link.deliver(link.datagrams.splice(0, 1));
    link.advance(50);
  }
  return link.datagrams.length;
}

test('copies stop when they congest a slow link', () => {
  expect(runSlowLink(new Link())).toBeLessThanOrEqual(1);
});

test('a planted bug that ignores congestion fills the queue of a slow link', async () => {
  const bug = ['datagram/redundancy.ts', 'nowMs < this.#suspendedUntilMs', 'false'] as const;
  const planted = await importWithBug<{ Link: typeof Link }>(
    new URL('..', import.meta.url),
    bug,
    'datagram/link.suite.ts',
  );
  expect(runSlowLink(new planted.Link())).toBeGreaterThan(100);
});
