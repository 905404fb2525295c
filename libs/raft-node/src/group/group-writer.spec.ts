import { confStateOf, newMessage, type Message, type Snapshot } from '@ringwatch/raft';
import { expect, test } from 'vitest';
import type { GroupLog } from '../wal/group-log.ts';
import { ApplyQueue } from './apply-queue.ts';
import type { GroupSnapshots } from './group-snapshots.ts';
import { GroupWriter } from './group-writer.ts';
import { snapshotOf } from './snapshot-source.ts';

const SNAPSHOT: Snapshot = { index: 7, term: 2, confState: confStateOf([1]), data: new Uint8Array(0) };

/** Returns a writer with an instant disk, a restore that ends on `restore()`, and a record of its steps. */
function setUp() {
  const steps: string[] = [];
  let restore = (): void => undefined;
  const nothing = (): void => undefined;
  const machine = {
    apply: nothing,
    snapshot: nothing,
    restore: (_index: number, _source: unknown, done: () => void) => (restore = done),
  };
  const writer = new GroupWriter({
    log: { applySnapshot: nothing, append: nothing, setHardState: nothing } as unknown as GroupLog,
    snapshots: {
      open: () => snapshotOf(new Uint8Array(0)),
      removeBefore: nothing,
    } as unknown as GroupSnapshots,
    applies: new ApplyQueue(machine),
    afterDurable: (run) => run(),
    deliver: (responses) => steps.push(...responses.map(({ index }) => `response ${index}`)),
    restored: ({ index }) => steps.push(`restored ${index}`),
  });
  const write = (index: number, snapshot?: Snapshot): void => {
    const responses: Message[] = [{ ...newMessage('MsgStorageAppendResp', 1, 1), index }];
    writer.write({ ...newMessage('MsgStorageAppend', 1, 1), snapshot, responses }, true);
  };
  return { steps, write, restore: () => restore() };
}

test('responses to a snapshot and to later writes wait until the state machine has restored it', () => {
  const { steps, write, restore } = setUp();
  write(1);
  write(7, SNAPSHOT);
  write(8);
  expect(steps).toEqual(['response 1']);
  restore();
  write(9);
  expect(steps).toEqual(['response 1', 'restored 7', 'response 7', 'response 8', 'response 9']);
});
