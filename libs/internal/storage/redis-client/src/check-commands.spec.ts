import { expect, test } from 'vitest';
import { checkCommands } from './check-commands.ts';
import type { RedisCaller } from './index.ts';

/** A fake server whose ACL denies the commands in `denied`. */
const server = (...denied: readonly string[]): RedisCaller => ({
  call: async (name) => {
    if (denied.includes(name)) throw new Error(`NOPERM this user has no permissions to run '${name}'`);
    return 'QUEUED';
  },
});
const commands = [
  ['get', 'k'],
  ['set', 'k', 'v'],
  ['del', 'k'],
] as const;

test('a user who may send all commands passes', async () => {
  await expect(checkCommands(server(), commands)).resolves.toBeUndefined();
});

test.each([
  ['commands', server('set', 'del'), 'set, del'],
  ['MULTI', server('multi'), 'multi'],
])('%s that are denied are named', async (_title, redis, words) => {
  const detail = `the Redis user may not run: ${words}`;
  await expect(checkCommands(redis, commands)).rejects.toMatchObject({
    reason: 'redis_commands_denied',
    detail,
  });
});

test('denied keys and channels are reported separately from denied commands', async () => {
  const answers: Readonly<Record<string, string>> = {
    get: 'NOPERM this user has no permissions to access one of the keys used as arguments', // Redis 6
    set: 'NOPERM No permissions to access a key', // Redis 7
    publish: 'NOPERM No permissions to access a channel',
    keys: "NOPERM this user has no permissions to run the 'keys' command",
  };
  const call = async (name: string): Promise<unknown> => {
    if (answers[name] !== undefined) throw new Error(answers[name]);
    return '';
  };
  await expect(checkCommands({ call }, [['get'], ['keys'], ['set'], ['publish']])).rejects.toMatchObject({
    detail: 'the Redis user may not access the keys of: get, set; run: keys; access the channels of: publish',
  });
});

test('no command is sent if MULTI is denied', async () => {
  const sent: string[] = [];
  const call = async (name: string): Promise<unknown> => {
    sent.push(name);
    if (name === 'multi') throw new Error('NOPERM no');
    return '';
  };
  await checkCommands({ call }, commands).catch(() => undefined);
  expect(sent).toEqual(['multi']);
});
