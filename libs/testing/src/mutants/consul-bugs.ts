/** Bugs that clients of Consul have had, planted in ours. */
import type { PlantedBug } from './planted-bug.ts';

export const CONSUL_BUGS: readonly PlantedBug[] = [
  {
    id: 'index-kept',
    title: 'a watch keeps its index when Consul went back',
    why: 'It waits for what the lost state had, and misses what happens now.',
    edits: [
      {
        file: 'libs/consul-client/src/watch/follow.ts',
        find: 'index = wentBack ? undefined : Math.max(1, answer.index);',
        replace: 'index = Math.max(index ?? 1, answer.index);',
      },
      {
        file: 'libs/consul-client/src/watch/follow.ts',
        find: 'index = undefined; notify(() => listener.onFault',
        replace: 'notify(() => listener.onFault',
      },
    ],
  },
  {
    id: 'no-jitter',
    title: 'watches that failed together try again together',
    why: 'A Consul that comes back is knocked down by those who waited for it.',
    edits: [
      {
        file: 'libs/consul-client/src/watch/follow.ts',
        find: 'backoffMs(random, failures++, BACKOFF_BASE_MS, BACKOFF_MAX_MS)',
        replace: 'Math.min(BACKOFF_MAX_MS, BACKOFF_BASE_MS * 2 ** failures++)',
      },
    ],
  },
  {
    id: 'no-fencing',
    title: 'a token is the time, whatever token the key has',
    why: 'With clocks that differ a later holder has a lower token: it is refused, or an earlier one writes.',
    edits: [
      {
        file: 'libs/consul-client/src/lock/consul-locks.ts',
        find: 'Math.max(tokenOf(item) + 1, this.#clock.nowMs())',
        replace: 'this.#clock.nowMs()',
      },
    ],
  },
  {
    id: 'last-change',
    title: 'a watch waits for the change after the next one',
    why: 'The last change of several is told when the wait is over.',
    edits: [
      {
        file: 'libs/consul-client/src/watch/follow.ts',
        find: 'Math.max(1, answer.index)',
        replace: 'answer.index + 1',
      },
    ],
  },
  {
    id: 'weights',
    title: 'the weights of instances are ignored',
    why: 'A small machine gets as many calls as a large one.',
    edits: [
      {
        file: 'libs/consul-client/src/balance/picker.ts',
        find: 'return isWeighted ? byWeight(candidates, random)',
        replace: 'return isWeighted ? () => randomBelow(random, count)',
      },
    ],
  },
];
