import type { FastifyRequest } from 'fastify';
import { expect, test } from 'vitest';
import { checkLocal } from './check-local.ts';

const from = (remoteAddress?: string, localAddress?: string) => () =>
  checkLocal({ socket: { remoteAddress, localAddress } as FastifyRequest['socket'] });

test('a request from any address of the local machine is allowed', () => {
  for (const address of ['127.0.0.1', '::1', '::ffff:127.0.0.1'])
    expect(from(address, address)).not.toThrow();
  expect(from('10.0.0.1', '10.0.0.1')).not.toThrow();
  expect(from('10.0.0.2', '10.0.0.1')).toThrow('own machine');
});

test('a disconnected client is not treated as local', () => {
  expect(from()).toThrow('own machine');
});
