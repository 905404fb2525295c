import { Readable } from 'node:stream';
import { gunzipSync } from 'node:zlib';
import fastify from 'fastify';
import { expect, test } from 'vitest';
import { COMPRESSED_BYTES_MIN, compressResponses } from './compress-responses.ts';

const LARGE = JSON.stringify('é'.repeat(COMPRESSED_BYTES_MIN));
const server = fastify();
compressResponses(server);
server.get('/small', () => ({}));
server.get('/whole', (_, reply) => reply.type('application/json').send(LARGE));
server.get('/stream', (_, reply) =>
  reply
    .type('application/json')
    .header('content-length', Buffer.byteLength(LARGE))
    .send(Readable.from([LARGE])),
);
const get = (url: string, accepted: string) =>
  server.inject({ url, headers: { 'accept-encoding': accepted } });

test.each(['/whole', '/stream'])('%s is compressed on request', async (url) => {
  const { headers, rawPayload } = await get(url, 'br, GZIP; q=0.5');
  expect(headers).toMatchObject({ 'content-encoding': 'gzip', vary: 'accept-encoding' });
  expect(gunzipSync(rawPayload).toString()).toBe(LARGE);
});

test.each(['', 'identity', 'br', 'gzip;q=0'])(
  'a client that accepts %j gets plain text',
  async (accepted) => {
    expect((await get('/whole', accepted)).body).toBe(LARGE);
  },
);

test('a small response is not compressed', async () => {
  expect((await get('/small', 'gzip')).body).toBe('{}');
});
