import { Fault } from '@ringwatch/kernel';
import { describe, expect, test } from 'vitest';
import { ByteReader } from '../byte-reader.ts';
import { ThreadMachine } from './thread-machine.ts';
import { readSized, RecordWriter, TO_MAIN } from './thread-protocol.ts';

const CHUNK = Buffer.alloc(256 * 1024, 1);
const CHUNKS = 100;

const MINE = Buffer.from('proposed here');

/** Returns a machine whose deferred slices run on `slice`, and the sizes of the chunks that it sent. */
function machine(proposed = MINE) {
  const deferred: (() => void)[] = [];
  const faults: Fault[] = [];
  const writer = new RecordWriter(() => undefined);
  const tested = new ThreadMachine({
    group: 7,
    writer,
    proposalOf: (data) => (data === proposed ? 4 : undefined),
    defer: (run) => void deferred.push(run),
    onState: () => undefined,
    onFault: (fault) => void faults.push(fault),
  });
  const slice = (): boolean => {
    const run = deferred.shift();
    run?.();
    return run !== undefined;
  };
  const sent = (): number[] => {
    const sizes: number[] = [];
    const reader = new ByteReader(Buffer.from(writer.bytes));
    while (reader.left > 0) {
      expect([reader.u8(), reader.varint(), reader.varint()]).toEqual([TO_MAIN.restore, 7, 5]);
      sizes.push(readSized(reader).length);
    }
    writer.reset();
    return sizes;
  };
  return { tested, writer, slice, sent, faults };
}

/** Returns a source of `count` chunks that counts its `close` calls. */
function source(count: number, last: () => undefined = () => undefined) {
  let left = count;
  const made = {
    closed: 0,
    next: () => (left-- > 0 ? CHUNK : last()),
    close: () => {
      made.closed++;
    },
  };
  return made;
}

test('an entry that the main thread proposed is sent back as a call id, without its data', () => {
  const { tested, writer } = machine();
  const others = Buffer.from('of a peer');
  const entry = { term: 2, type: 'EntryNormal' } as const;
  const entries = [
    { ...entry, index: 5, data: MINE },
    { ...entry, index: 6, data: others },
  ];
  tested.apply(entries, () => undefined);
  const reader = new ByteReader(Buffer.from(writer.bytes));
  expect([reader.u8(), reader.varint(), reader.varint()]).toEqual([TO_MAIN.apply, 7, 2]);
  expect([reader.varint(), reader.varint(), reader.varint()]).toEqual([5, 2, 4 + 1]);
  expect([reader.varint(), reader.varint(), reader.varint()]).toEqual([6, 2, 0]);
  expect([readSized(reader), reader.left]).toEqual([others, 0]);
});

test.each([
  ['proposed', 1024 * 1024],
  ['copied', 64 * 1024],
])('%s entries wait while too many bytes are in flight to the main thread', (kind, unit) => {
  const entry = { index: 1, term: 1, type: 'EntryNormal', data: Buffer.alloc(5 * unit) } as const;
  const { tested } = machine(kind === 'proposed' ? entry.data : MINE);
  const done: number[] = [];
  tested.apply([entry], () => done.push(1));
  tested.apply([entry], () => done.push(2));
  expect(done).toEqual([1]);
  tested.taken(2 * unit);
  expect(done).toEqual([1]);
  tested.taken(5 * unit);
  expect(done).toEqual([1, 2]);
});

describe('a snapshot being sent to the state machine', () => {
  test('is read one mebibyte at a time, yielding in between', () => {
    const { tested, slice, sent } = machine();
    let isDone = false;
    const chunks = source(CHUNKS);
    tested.restore(5, chunks, () => (isDone = true));
    const slices = [sent()];
    while (slice()) slices.push(sent());
    expect(Math.max(...slices.map((sizes) => sizes.length))).toBeLessThanOrEqual(4);
    expect(slices.flat()).toEqual([...Array<number>(CHUNKS).fill(CHUNK.length), 0]);
    expect([isDone, chunks.closed]).toEqual([true, 1]);
  });

  test('stops with its group, so that no chunk reaches a reopened group', () => {
    const { tested, slice, sent } = machine();
    let isDone = false;
    const chunks = source(CHUNKS);
    tested.restore(5, chunks, () => (isDone = true));
    sent();
    tested.stop();
    while (slice());
    expect([sent(), isDone, chunks.closed]).toEqual([[], false, 1]);
  });

  test('that cannot be read fails its group', () => {
    const { tested, slice, faults } = machine();
    const chunks = source(6, () => {
      throw new Fault('data_loss', 'chunk checksum mismatch');
    });
    tested.restore(5, chunks, () => expect.unreachable());
    while (slice());
    expect([faults.map(({ code }) => code), chunks.closed]).toEqual([['data_loss'], 1]);
  });
});
