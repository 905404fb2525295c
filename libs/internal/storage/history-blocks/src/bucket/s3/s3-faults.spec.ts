/** The responses of proxies and failing servers, which a healthy S3 server cannot give. */
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Clock } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { systemClock } from '@ringwatch/kernel/system';
import { expect, onTestFinished, test } from 'vitest';
import { LARGE, openForTest, readText } from '../bucket.suite.ts';
import { S3Bucket } from './s3-bucket.ts';
import { S3Signer } from './s3-signer.ts';

const UPLOAD_BEGUN = '<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>';
const s3Error = (code: string): string => `<Error><Code>${code}</Code></Error>`;
/** Only a backoff has jitter, and therefore a fraction. */
const isBackoff = (ms: number): boolean => !Number.isInteger(ms);
/** Skips each backoff. Other timers never fire; s3-stalls.spec.ts covers stalls. */
const WITHOUT_BACKOFF: Clock = {
  ...systemClock,
  after: (ms, fire) => (isBackoff(ms) ? systemClock.after(0, fire) : () => undefined),
};

const KEYS = { AWS_ACCESS_KEY_ID: 'key', AWS_SECRET_ACCESS_KEY: 'secret' };

async function serve(respond: RequestListener, clock = WITHOUT_BACKOFF, host = '127.0.0.1') {
  const requests: string[] = [];
  const server = createServer((request, response) => {
    requests.push(`${request.method} ${request.url}`);
    request.resume().on('end', () => respond(request, response));
  });
  await once(server.listen(0, host.replaceAll(/[[\]]/g, '')), 'listening');
  const endpoint = `http://${host}:${(server.address() as AddressInfo).port}`;
  const variables: Record<string, string> = { ...KEYS };
  const bucket = new S3Bucket({ kind: 's3', endpoint, bucket: 'b', variables }, clock);
  onTestFinished(async () => {
    await bucket.close();
    server.close();
  });
  return { bucket, requests, variables };
}

test.each([
  [404, '<html>Not found</html>', 'serves the S3 API'],
  [200, '<html>Sign in</html>', 'serves the S3 API'],
  [416, '', 'serves the S3 API'],
  [403, s3Error('AccessDenied'), 'allow this key'],
  [403, s3Error('RequestTimeTooSkewed'), 'synchronize the clock'],
  [400, s3Error('ExpiredToken'), 'renew the session token'],
  [307, '', 'redirects are not followed'],
  [503, s3Error('SlowDown'), 'the load of the server'],
])('HTTP %i %s makes every operation unavailable', async (status, body, remedy) => {
  const { bucket, requests } = await serve((_, response) =>
    response.writeHead(status, { location: '/moved' }).end(body),
  );
  const fault = { code: 'unavailable', detail: expect.stringContaining(remedy) };
  await expect(readText(bucket, '1/a', 20)).rejects.toMatchObject(fault);
  await expect(bucket.put('1/a', [Buffer.from('x')])).rejects.toMatchObject(fault);
  await expect(bucket.list('1')).rejects.toMatchObject(fault);
  await expect(bucket.delete('1/a')).rejects.toMatchObject(fault);
  expect(requests.join()).not.toContain('moved');
});

test('NoSuchKey is no loss while the listing has the object', async () => {
  const listing = '<ListBucketResult><Contents><Key>1/a</Key><Size>3</Size></Contents></ListBucketResult>';
  const { bucket } = await serve(({ headers }, response) =>
    headers.range === undefined ? response.end(listing) : response.writeHead(404).end(s3Error('NoSuchKey')),
  );
  await expect(readText(bucket, '1/a', 3)).rejects.toMatchObject({ code: 'unavailable' });
});

test('a read is retried after a server error and after a cut response', async () => {
  let attempts = 0;
  const { bucket } = await serve((_, response) => {
    attempts++;
    response.writeHead(attempts === 1 ? 500 : 206, { 'content-range': 'bytes 0-2/3', 'content-length': 3 });
    if (attempts === 2) response.write('a', () => response.destroy());
    else response.end('abc');
  });
  expect(await readText(bucket, '1/a', 3)).toBe('abc');
  expect(attempts).toBe(3);
});

test.each(['ExpiredToken', 'InvalidToken', 'TokenRefreshRequired'])('%s reloads the token', async (code) => {
  const { bucket, variables } = await serve(({ headers }, response) => {
    const token = headers['x-amz-security-token'];
    if (token === variables['AWS_SESSION_TOKEN']) response.setHeader('etag', '"1"').end(token);
    else response.writeHead(400).end(s3Error(code));
  });
  for (const token of ['old', 'new']) {
    variables['AWS_SESSION_TOKEN'] = token;
    expect(await readText(bucket, '1/a', 3)).toBe(token);
  }
});

test('an endpoint may be an IPv6 address', async () => {
  const respond: RequestListener = ({ headers }, response) =>
    void response.setHeader('etag', '"1"').end(headers.host?.slice(0, 5));
  const { bucket } = await serve(respond, WITHOUT_BACKOFF, '[::1]');
  expect(await readText(bucket, '1/a', 5)).toBe('[::1]');
});

test('a silent server gets three attempts', async () => {
  const timeouts = new FakeClock();
  const clock: Clock = {
    ...systemClock,
    after: (ms, fire) => (ms < 2_000 ? WITHOUT_BACKOFF : timeouts).after(ms, fire),
  };
  const { bucket, requests } = await serve(() => void timeouts.advance(15_000), clock);
  await expect(bucket.list('1')).rejects.toThrow('timeout of 15000 ms');
  expect(requests).toHaveLength(3);
});

test('an error in the 200 response to the completion fails and aborts the upload', async () => {
  const { bucket, requests } = await serve(({ url = '' }, response) => {
    response.setHeader('etag', '"1"').end(url.includes('uploads') ? UPLOAD_BEGUN : s3Error('QuotaExceeded'));
  });
  await expect(bucket.put('1/a', [LARGE])).rejects.toMatchObject({ code: 'resource_exhausted' });
  expect(requests.at(-1)).toBe('DELETE /b/1/a?uploadId=u');
});

test('an invalid endpoint fails each operation, and is not quoted', async () => {
  const bucket = openForTest({
    kind: 's3',
    name: 'cold',
    endpoint: 'http://a:secret@127.0.0.1',
    bucket: 'b',
  });
  await expect(bucket.list('1')).rejects.toThrow(
    /cannot list 1\/ in bucket "cold": the endpoint is invalid(?!.*secret)/,
  );
});

test('the signer builds a virtual host, finds its region, and reloads the keys', async () => {
  const clock = new FakeClock();
  const endpoint = 'https://s3.eu-west-1.amazonaws.com';
  const variables = { ...KEYS, AWS_SESSION_TOKEN: 'first' };
  const signer = new S3Signer(
    { kind: 's3', endpoint, bucket: 'b', addressing: 'virtual-host', variables },
    clock,
  );
  expect(signer.root.host + signer.pathOf('1/a b')).toBe('b.s3.eu-west-1.amazonaws.com/1/a%20b');
  expect((await signer.sign('GET', '/a', {}))['authorization']).toMatch(/Credential=key\/\d+\/eu-west-1\/s3/);
  variables.AWS_SESSION_TOKEN = 'renewed';
  await clock.advance(10_000);
  expect((await signer.sign('GET', '/a', {}))['x-amz-security-token']).toBe('renewed');
});

test.each([
  ['GET', 1_500],
  ['PUT', 7_000],
])('a %s outlasts SlowDown for %i ms', async (method, throttledMs) => {
  let pausedMs = 0;
  const clock: Clock = {
    ...systemClock,
    after: (ms, fire) => {
      if (isBackoff(ms)) pausedMs += ms;
      return WITHOUT_BACKOFF.after(ms, fire);
    },
  };
  const { bucket } = await serve((_, response) => {
    if (pausedMs < throttledMs) response.writeHead(503).end(s3Error('SlowDown'));
    else response.setHeader('etag', '"1"').end('abc');
  }, clock);
  await (method === 'GET' ? readText(bucket, '1/a', 3) : bucket.put('1/a', [Buffer.from('abc')]));
  expect(pausedMs).toBeGreaterThanOrEqual(throttledMs);
});

test.each([
  ['InternalError', 1, 'stored'],
  ['SlowDown', 4, 'stored'],
  ['InternalError', 3, 'HTTP 200 InternalError; check the health and the load of the server'],
])('a completion that returns 200 %s %i times ends with: %s', async (code, failures, outcome) => {
  const errors = Array.from({ length: failures }, () => s3Error(code));
  const { bucket } = await serve(({ method, url = '' }, response) => {
    if (method !== 'POST') response.setHeader('etag', '"1"').end();
    else if (url.includes('uploads')) response.end(UPLOAD_BEGUN);
    else response.end(errors.pop() ?? '<CompleteMultipartUploadResult></CompleteMultipartUploadResult>');
  });
  expect(await bucket.put('1/a', [LARGE]).then(() => 'stored', String)).toContain(outcome);
});
