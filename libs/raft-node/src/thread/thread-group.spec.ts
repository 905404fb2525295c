import { Fault } from '@ringwatch/kernel';
import { expect, test } from 'vitest';
import type { StateMachine } from '../group/state-machine.ts';
import { ThreadGroup, type GroupLink } from './thread-group.ts';

const CHUNKS = 10;
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Returns a group with a multi-chunk state, the sizes of the chunks sent, and the state of the source. */
function setUp() {
  const sent: number[] = [];
  const source = { left: CHUNKS, isClosed: false };
  const machine = {
    apply: () => undefined,
    restore: () => undefined,
    snapshot: (done: (state: { next(): Uint8Array | undefined; close(): void }) => void) =>
      done({
        next: () => (source.left-- > 0 ? Buffer.from('state') : undefined),
        close: () => (source.isClosed = true),
      }),
  };
  const link = {
    state: (_job: number, chunk: Uint8Array) => void sent.push(chunk.length),
    inTurn: (run: () => void) => void setImmediate(run),
  };
  const group = new ThreadGroup({ id: 1, machine }, link as unknown as GroupLink);
  return { group, sent, source };
}

test('applied bytes are reported to the worker in batches', () => {
  const reported: number[] = [];
  const machine = { apply: (_entries: unknown, done: () => void) => done() } as unknown as StateMachine;
  const link = { taken: (bytes: number) => void reported.push(bytes) } as unknown as GroupLink;
  const group = new ThreadGroup({ id: 1, machine }, link);
  const entry = { index: 1, term: 1, type: 'EntryNormal', data: Buffer.alloc(100 * 1024) } as const;
  for (let i = 0; i < 7; i++) group.apply([entry]);
  expect(reported).toEqual([200 * 1024, 200 * 1024, 200 * 1024]);
});

test('a snapshot is read a few chunks at a time, yielding to the event loop in between', async () => {
  const { group, sent, source } = setUp();
  group.snapshot(1);
  const counts = [sent.length];
  while (!source.isClosed) {
    await turn();
    counts.push(sent.length);
  }
  expect(counts).toEqual([0, 4, 8, CHUNKS + 1]);
  expect(sent.at(-1)).toBe(0);
});

test('the snapshot of a stopped group is abandoned', async () => {
  const { group, sent, source } = setUp();
  group.snapshot(1);
  group.ended(new Fault('unavailable', 'group 1 was stopped'));
  await turn();
  expect([sent.length, source.isClosed]).toEqual([0, true]);
});
