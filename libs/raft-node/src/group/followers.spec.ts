import { Progress, type NodeId } from '@ringwatch/raft';
import { expect, test } from 'vitest';
import { firstNeeded } from './followers.ts';

const limits = { messagesMax: 8, bytesMax: 1_000 };

function progress(set: (follower: Progress) => void): Progress {
  const follower = new Progress(50, false, limits);
  follower.recentActive = true;
  set(follower);
  return follower;
}

const replicating = progress((follower) => {
  follower.acknowledged(40);
  follower.becomeReplicate();
});
const installing = progress((follower) => {
  follower.recentActive = false;
  follower.becomeSnapshot(30);
});
const installed = progress((follower) => {
  follower.becomeSnapshot(35);
  follower.becomeProbe();
});
const gone = progress((follower) => {
  follower.acknowledged(1);
  follower.becomeReplicate();
  follower.recentActive = false;
});

test.each([
  { title: 'no entry if there are no followers', of: [], first: Infinity },
  { title: 'the entries after the last acknowledged entry', of: [replicating], first: 41 },
  {
    title: 'the entries after an in-flight snapshot, even if inactive',
    of: [replicating, installing],
    first: 31,
  },
  { title: 'the entries after a just installed snapshot', of: [replicating, installed], first: 36 },
  { title: 'no entry if they are inactive', of: [gone], first: Infinity },
])('followers need $title', ({ of, first }) => {
  expect(firstNeeded(new Map<NodeId, Progress>(of.map((follower, i) => [i + 1, follower])))).toBe(first);
});
