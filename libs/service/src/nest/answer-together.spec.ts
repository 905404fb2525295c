import type { ServerInterceptor } from '@grpc/grpc-js';
import { expect, test } from 'vitest';
import { answerTogether, UNSENT_MAX } from './answer-together.ts';

type Arguments = Parameters<ServerInterceptor>;

/** A handler that counts for ever, to a client that takes what has come when `read` is called. */
function counting(requestStream: boolean): { readonly read: () => readonly number[] } {
  const unsent: { readonly message: number; readonly left: () => void }[] = [];
  const wire: Partial<Arguments[1]> = {
    sendMetadata: () => undefined,
    sendMessage: (message: number, left) => void unsent.push({ message, left }),
  };
  const call = answerTogether({ requestStream, responseStream: true } as Arguments[0], wire as Arguments[1]);
  const send = (message: number): void => call.sendMessage(message, () => send(message + 1));
  send(0);
  const read = (): readonly number[] => {
    const taken = unsent.splice(0);
    for (const { left } of taken) left();
    return taken.map(({ message }) => message);
  };
  return { read };
}

test('answers leave together and in order, and no more of them than may wait for a client', () => {
  const { read } = counting(true);
  for (const from of [0, UNSENT_MAX, 2 * UNSENT_MAX])
    expect(read()).toEqual(Array.from({ length: UNSENT_MAX }, (_, i) => from + i));
});

test('the messages of a subscription, which may be large, leave one by one', () => {
  const { read } = counting(false);
  expect([read(), read()]).toEqual([[0], [1]]);
});
