import { Fault } from '@ringwatch/kernel';
import { confStateOf, newMessage, NO_DATA, type Entry, type Message, type NodeId } from '@ringwatch/raft';
import { expect, test } from 'vitest';
import { GroupSender, type SenderContext } from './group-sender.ts';

const entry: Entry = { index: 8, term: 1, type: 'EntryNormal', data: NO_DATA };

/** Returns a sender that records its messages and its delayed callbacks. */
function sending(diskStalled = false) {
  const sent: string[] = [];
  const delayed: (() => void)[] = [];
  const transport = {
    send: (to: NodeId, group: number, { type, commit, entries }: Message): void => {
      sent.push(`${type} of group ${group} to ${to}: ${entries.length} entries, commit ${commit}`);
    },
  } as SenderContext['process']['transport'];
  const process = { transport, diskStalled, soon: (run: () => void) => void delayed.push(run) };
  const openToSend = (): never => {
    throw new Fault('data_loss', 'it is not there');
  };
  const snapshots = { openToSend } as unknown as SenderContext['snapshots'];
  const reportSnapshot = (to: NodeId, taken: boolean): void => void sent.push(`snapshot at ${to}: ${taken}`);
  const sender = new GroupSender({ group: 5, process, snapshots, reportSnapshot, lastIndex: () => 8 });
  const append = (to: NodeId, commit: number, entries: readonly Entry[] = []): void => {
    const message = newMessage('MsgApp', 1, to, 1);
    message.commit = commit;
    message.entries = entries;
    sender.send(message);
  };
  const pass = (): void => {
    for (const run of delayed.splice(0)) run();
  };
  return { sender, sent, delayed, append, pass };
}

test('an append with entries is sent immediately', () => {
  const { sent, append, delayed } = sending();
  append(2, 7, [entry]);
  expect(sent).toEqual(['MsgApp of group 5 to 2: 1 entries, commit 7']);
  expect(delayed).toEqual([]);
});

test('commit-only appends are delayed, and each follower gets only the latest', () => {
  const { sent, append, pass } = sending();
  append(2, 7);
  append(3, 7);
  append(2, 8);
  expect(sent).toEqual([]);
  pass();
  expect(sent).toEqual([
    'MsgApp of group 5 to 2: 0 entries, commit 8',
    'MsgApp of group 5 to 3: 0 entries, commit 7',
  ]);
  pass();
  expect(sent).toHaveLength(2);
});

test('a delayed commit index is piggybacked on the next entries', () => {
  const { sent, append, pass } = sending();
  append(2, 7);
  append(2, 8, [entry]);
  pass();
  expect(sent).toEqual(['MsgApp of group 5 to 2: 1 entries, commit 8']);
});

test('a commit index after a flush starts a new delay', () => {
  const { sent, append, pass, delayed } = sending();
  append(2, 7);
  pass();
  append(2, 8);
  expect(delayed).toHaveLength(1);
  pass();
  expect(sent).toHaveLength(2);
});

test.each([
  [false, 1],
  [true, 0],
])('with diskStalled %s, the number of heartbeats sent is %i', (diskStalled, count) => {
  const { sender, sent } = sending(diskStalled);
  sender.send(newMessage('MsgHeartbeat', 1, 2, 1));
  sender.send(newMessage('MsgVote', 1, 2, 1));
  expect(sent).toHaveLength(count + 1);
});

test('a snapshot that cannot be opened is reported as failed, so that its follower does not stall', () => {
  const { sender, sent } = sending();
  const snapshot = { index: 7, term: 1, confState: confStateOf([1]), data: NO_DATA };
  sender.send({ ...newMessage('MsgSnap', 1, 2, 1), snapshot });
  expect(sent).toEqual(['snapshot at 2: false']);
});

test('only a heartbeat that changes nothing waits for the beat', () => {
  const { sender, sent } = sending();
  const heartbeat = (commit: number, readRound = 0) => {
    sender.send(Object.assign(newMessage('MsgHeartbeat', 1, 2, 1), { commit, readRound }));
    return sent.splice(0).length;
  };
  expect([heartbeat(7), heartbeat(7), heartbeat(8), heartbeat(8, 1)]).toEqual([1, 1, 1, 1]);
  expect([heartbeat(8), heartbeat(8)]).toEqual([0, 0]);
  sender.beat(true);
  expect(sent.splice(0)).toEqual(['MsgHeartbeat of group 5 to 2: 0 entries, commit 8']);
  heartbeat(8);
  sender.beat(false);
  expect(sent).toEqual([]);
});
