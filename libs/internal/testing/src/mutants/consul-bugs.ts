/** Bugs known from other Consul clients, planted in this one. */
import type { PlantedBug } from './planted-bug.ts';

export const CONSUL_BUGS: readonly PlantedBug[] = [
  {
    id: 'index-kept',
    title: 'a watch keeps its index after the index of Consul decreased',
    why: 'It blocks on an index of the lost state, and misses current changes.',
    expected: { violation: /after 16000 ms .* has /, seed: 3 },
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
    title: 'watches retry without jitter',
    why: 'A thundering herd overloads Consul when it returns.',
    expected: { violation: /the watches retried simultaneously/ },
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
    title: 'a fencing token is the current time, ignoring the stored token',
    why: 'With clock skew a later holder gets a lower token, so it is rejected or a stale holder writes.',
    expected: { violation: /two holders had the token|the token \d+ was given after/ },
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
    why: 'The last of several changes is delivered only when the wait time elapses.',
    expected: { violation: /after 4000 ms .*=before round 2/ },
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
    expected: { violation: /of the weight got/ },
    edits: [
      {
        file: 'libs/consul-client/src/balance/picker.ts',
        find: 'return isWeighted ? byWeight(candidates, random)',
        replace: 'return isWeighted ? () => randomBelow(random, count)',
      },
    ],
  },
];
