import { describe, expect, test } from 'vitest';
import { redisFault } from './index.ts';
import { isReconnectReply, isUnavailableReply } from './redis-fault.ts';

/** The forms of one error in Redis 7 and in older versions, raised by a command and by a script. */
const forms = (code: string, sentence: string): readonly string[] => [
  `${code} ${sentence}`,
  `${code} ${sentence} script: 1b2c, on @user_script:4.`,
  `ERR Error running script (call to f_1b2c): @user_script:4: @user_script: 4: -${code} ${sentence}`,
  `EXECABORT Transaction discarded because of: -${code} ${sentence}`,
];

describe('a Redis error', () => {
  test.each([
    ...forms('READONLY', "You can't write against a read only replica."),
    ...forms('LOADING', 'Redis is loading the dataset in memory'),
    ...forms('MASTERDOWN', "Link with MASTER is down and replica-serve-stale-data is set to 'no'."),
  ])('is transient and requires a reconnect: %s', (message) => {
    expect([isReconnectReply(message), isUnavailableReply(message)]).toEqual([true, true]);
  });

  test.each([
    ...forms('OOM', "command not allowed when used memory > 'maxmemory'."),
    ...forms('NOREPLICAS', 'Not enough good replicas to write.'),
    ...forms('BUSY', 'Redis is busy running a script.'),
    ...forms('MISCONF', 'Redis is configured to save RDB snapshots, but it is unable to persist'),
    'NOAUTH Authentication required.',
    'WRONGPASS invalid username-password pair or user is disabled.',
  ])('is transient and keeps the connection: %s', (message) => {
    expect([isReconnectReply(message), isUnavailableReply(message)]).toEqual([false, true]);
  });

  test.each([
    'WRONGTYPE Operation against a key holding the wrong kind of value',
    'ERR value of key READONLY is not an integer',
    "NOPERM this user has no permissions to run the 'LOADING' command",
    'ERR unknown command `XLOADING`, with args beginning with: `a-LOADINGS`',
    'BUSYGROUP Consumer Group name already exists',
    '',
  ])('is permanent: %s', (message) => {
    expect([isReconnectReply(message), isUnavailableReply(message)]).toEqual([false, false]);
  });
});

const reply = (message: string): Error => Object.assign(new Error(message), { name: 'ReplyError' });

test.each([
  [
    'an outage',
    new Error('connect ECONNREFUSED'),
    'unavailable',
    'Redis is unavailable: connect ECONNREFUSED',
  ],
  [
    'a missing connection',
    new Error("Stream isn't writeable and enableOfflineQueue options is false"),
    'unavailable',
    'Redis is unavailable: not connected',
  ],
  ['a full server', reply('OOM no'), 'unavailable', 'Redis is unavailable: OOM no'],
  ['a changed password', reply('WRONGPASS no'), 'unavailable', 'Redis is unavailable: WRONGPASS no'],
  ['a denied command', reply('NOPERM no'), 'permission_denied', 'Redis refused: NOPERM no'],
  ['a key of another type', reply('WRONGTYPE no'), 'internal', 'Redis refused: WRONGTYPE no'],
])('%s maps to the matching fault and keeps the original message', (_title, error, code, detail) => {
  expect(redisFault(error)).toMatchObject({ code, detail, cause: error });
});
