import type { StorageCluster } from '@ringwatch/config-store';
import { expect, test } from 'vitest';
import { resolveBucket } from './resolve-bucket.ts';

const S3 = { kind: 's3', endpoint: 'http://s3:8333', bucket: 'history', credentials: 'keys' } as const;
const SECOND: StorageCluster = {
  mode: 'standalone',
  addresses: ['second:6379'],
  prefix: 'p',
  standby: { mode: 'standalone', addresses: ['standby:6379'] },
  usesStandby: true,
};
const storageCluster = (name: string) => (name === 'second' ? SECOND : undefined);

test('an S3 bucket finds its keys in the credentials directory', () => {
  const address = resolveBucket('cold', S3, { storageCluster, credentialsDir: '/secrets' });
  expect(address).toMatchObject({ kind: 's3', name: 'cold', credentialsFile: '/secrets/keys' });
});

test.each([
  ['redis://u:pw@main:6379/3', /^redis:\/\/u:pw@second:6379(\/0)?$/],
  [undefined, /^redis:\/\/second:6379(\/0)?$/],
])('a Redis bucket takes the login of %s, and never the standby', (redisUrl, url) => {
  const address = resolveBucket(
    'cold',
    { kind: 'redis', storageCluster: 'second' },
    { storageCluster, redisUrl },
  );
  expect(address).toEqual({ kind: 'redis', name: 'cold', prefix: 'p', url: expect.stringMatching(url) });
});

test.each([
  [undefined, 'write buckets/cold'],
  [S3, 'set --credentials-dir'],
  [{ kind: 'redis', storageCluster: 'main' } as const, 'write storage-clusters/main'],
])('%j is unresolved: %s', (document, remedy) => {
  const address = resolveBucket('cold', document, { storageCluster });
  expect(address).toMatchObject({ kind: 'unresolved', problem: expect.stringContaining(remedy) });
});
