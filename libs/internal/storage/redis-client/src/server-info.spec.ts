import type { Fault } from '@ringwatch/kernel';
import { expect, test } from 'vitest';
import { checkServerInfo, readServerInfo } from './index.ts';

/** Returns the result of checking a server whose INFO reply is `text`. */
async function refusalOf(text: string, isClusterWanted = false): Promise<unknown> {
  const info = await readServerInfo({ call: async () => text });
  try {
    return checkServerInfo(info, isClusterWanted);
  } catch (error) {
    return error;
  }
}

const info = (version: string): string => `# Server\r\nredis_version:${version}\r\nredis_mode:standalone\r\n`;

test.each(['6.0.16', '6.1.9', '5.0.14', '2.8', '6'])('Redis %s is rejected as too old', async (version) => {
  const detail = `the server is Redis ${version}, ringwatch needs 6.2.0 or later`;
  expect(await refusalOf(info(version))).toMatchObject({ reason: 'redis_too_old', detail });
});

test.each(['6.2.0', '6.2', '6.2.14', '7.0.15', '7.4.0-rc1', '8.0.0', '10.1.0', '255.255.255'])(
  'Redis %s is accepted',
  async (version) => expect(await refusalOf(info(version))).toBeUndefined(),
);

test.each(['', '# Server\r\n', 'redis_version:unstable\r\n'])(
  'a server that hides its version is accepted: %j',
  async (text) => expect(await refusalOf(text)).toBeUndefined(),
);

test.each([
  ['a node of a cluster', 1, false, 'redis_is_cluster'],
  ['a node of a cluster', 1, true, undefined],
  ['a server', 0, false, undefined],
  ['a server', 0, true, 'redis_is_no_cluster'],
])('%s (cluster_enabled:%i) where a cluster is wanted: %s', async (_, enabled, isClusterWanted, reason) => {
  const refusal = await refusalOf(`# Cluster\r\ncluster_enabled:${enabled}\r\n`, isClusterWanted);
  expect((refusal as Fault | undefined)?.reason).toBe(reason);
});

test('INFO yields the identity and eviction policy, and a denied INFO is not an error', async () => {
  const text = 'run_id:aa\r\nredis_version:7.2.4\r\nmaxmemory_policy:noeviction\r\nmaster_replid:bb\r\n';
  expect(await readServerInfo({ call: async () => text })).toEqual({
    id: 'aa/bb',
    version: '7.2.4',
    evictionPolicy: 'noeviction',
    isClusterNode: undefined,
    fullness: undefined,
    hasFailedSave: false,
    replicas: 0,
  });
  const full = 'used_memory:750\r\nmaxmemory:1000\r\n';
  expect((await readServerInfo({ call: async () => full })).fullness).toBe(0.75);
  const denied = { call: () => Promise.reject(new Error("NOPERM no permissions to run the 'info' command")) };
  expect(await readServerInfo(denied)).toMatchObject({ version: undefined, isClusterNode: undefined });
  const lost = { call: () => Promise.reject(new Error('connect ECONNREFUSED')) };
  await expect(readServerInfo(lost)).rejects.toThrow('ECONNREFUSED');
});
