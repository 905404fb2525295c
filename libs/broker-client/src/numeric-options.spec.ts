import { describe, expect, test } from 'vitest';
import { BrokerQueries, IngestStream, subscribe } from './index.ts';

const brokers = ['127.0.0.1:1'];

/** Each numeric option, with a function that passes it to its owner. */
const makers: readonly (readonly [option: string, make: (option: object) => unknown])[] = [
  ['deadlineMs', (option) => new BrokerQueries({ brokers, ...option })],
  ['inFlightMax', (option) => new IngestStream({ brokers, key: 'a', ...option })],
  ['ackTimeoutMs', (option) => new IngestStream({ brokers, key: 'a', ...option })],
  [
    'silenceMaxMs',
    async (option) => {
      const signal = AbortSignal.abort();
      for await (const event of subscribe({ brokers, signal, ...option })) return event;
    },
  ],
];

describe.each(makers)('the option %s', (name, make) => {
  test.each(['2', Number.NaN, -1, 1.5, Infinity, 2 ** 53, null, true, {}])(
    'is refused as %o',
    async (value) => {
      const made = (async () => make({ [name]: value }))();
      await expect(made).rejects.toMatchObject({ code: 'invalid_argument' });
    },
  );
});
