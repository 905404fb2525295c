import { expect, test } from 'vitest';
import { readCanaries, type RedisReply } from './index.ts';
import type { KeyedCommand } from './redis-client.ts';

/** A fake client that replies with the result of `answer`. An Error becomes an error reply. */
function clientOf(answer: (name: string, key: string, value: string) => unknown) {
  const replyTo = ({ name, args }: KeyedCommand): RedisReply => {
    const [key = '', value = ''] = args.map(String);
    const reply = answer(name, key, value);
    return reply instanceof Error ? [Object.assign(reply, { name: 'ReplyError' })] : [null, reply];
  };
  return { send: async (commands: readonly KeyedCommand[]) => commands.map(replyTo) };
}

test('canaries are stable until a server loses its data', async () => {
  const values = new Map<string, string>();
  const client = clientOf((name, key, value) => {
    if (name === 'get') return values.get(key) ?? null;
    return values.set(key, value) && 'OK';
  });
  const keys = ['a', 'b'];
  const first = await readCanaries(client, keys);
  expect(await readCanaries(client, keys)).toEqual(first);
  expect(new Set(first).size).toBe(2);
  values.delete('b');
  const [a, b] = await readCanaries(client, keys);
  expect([a === first[0], b === first[1]]).toEqual([true, false]);
});

test('data loss is detected even when the server is too full to store a canary', async () => {
  const full = clientOf((name) => (name === 'get' ? null : new Error('OOM command not allowed when used')));
  expect(await readCanaries(full, ['a'])).toEqual(['']);
  const replica = clientOf((name) => (name === 'get' ? null : new Error('READONLY You cannot write')));
  await expect(readCanaries(replica, ['a'])).rejects.toMatchObject({ code: 'unavailable' });
});

test('a key of the wrong type counts as a canary', async () => {
  const other = clientOf(() => new Error('WRONGTYPE Operation against a key'));
  expect(await readCanaries(other, ['a'])).toEqual(['another kind']);
});
