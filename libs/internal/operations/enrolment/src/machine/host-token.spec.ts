import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { parseToken } from '@ringwatch/access';
import { Fault, type Clock } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { EnrolRequest, HostGrant } from '../join-protocol.ts';
import { pathsIn, type AgentPaths } from './agent-files.ts';
import { obtainToken } from './host-token.ts';

const JOIN_TOKEN = `rw_0123456789ab_${'x'.repeat(43)}`;
const clock: Clock = { ...systemClock, after: (_delayMs, fire) => systemClock.after(0, fire) };

class MemoryServer {
  /** By token id. */
  readonly hosts = new Map<string, string>();
  readonly presented: string[] = [];
  failure: 'refusal' | 'lost response' | undefined;

  async enrol(_joinToken: string, { hostId, tokenId }: EnrolRequest): Promise<HostGrant> {
    const isTaken = [...this.hosts.values()].includes(hostId);
    if (isTaken || this.failure === 'refusal') throw new Fault('already_exists', 'refusal');
    this.hosts.set(tokenId, hostId);
    if (this.failure === 'lost response') throw new Fault('unavailable', 'lost response');
    return { hostId, brokers: [] };
  }

  async resume(token: string): Promise<HostGrant | undefined> {
    this.presented.push(token);
    const hostId = this.hosts.get(parseToken(token)?.id ?? '');
    return hostId === undefined ? undefined : { hostId, brokers: [] };
  }
}

let folder: string;
let paths: AgentPaths;
let server: MemoryServer;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ringwatch-host-token-'));
  paths = pathsIn(folder);
  server = new MemoryServer();
});
afterEach(() => rmSync(folder, { recursive: true }));

const joinAs = (hostId: string | undefined, authority = rootCertificates[0]!, replaces = false) =>
  obtainToken({ client: server, paths, authority, hostId, joinToken: JOIN_TOKEN, replaces, clock });
const readTokenHost = (): string | undefined =>
  server.hosts.get(parseToken(readFileSync(paths.token, 'utf8').trim())?.id ?? '');

test('a machine keeps its token, and a clone with another id gets its own', async () => {
  await joinAs('web-1');
  expect(await joinAs(undefined)).toMatchObject({ hostId: 'web-1', hasNewToken: false });
  expect(await joinAs('web-2')).toMatchObject({ hostId: 'web-2', hasNewToken: true });
  expect(readTokenHost()).toBe('web-2');
  expect([...server.hosts.values()]).toEqual(['web-1', 'web-2']);
});

test.each(['refusal', 'lost response'] as const)(
  'a %s leaves the working token, and the join can be repeated',
  async (failure) => {
    await joinAs('web-1');
    server.failure = failure;
    await expect(joinAs('web-2')).rejects.toThrow(failure);
    expect(readTokenHost()).toBe('web-1');
    server.failure = undefined;
    await joinAs('web-2');
    expect(readTokenHost()).toBe('web-2');
  },
);

test('a server of another CA receives no saved token', async () => {
  await joinAs('web-1');
  server.failure = 'lost response';
  await expect(joinAs('web-2')).rejects.toThrow('lost response');
  server = new MemoryServer();
  writeFileSync(paths.config, '');
  await expect(joinAs('web-1', rootCertificates[1])).rejects.toThrow('an agent of another server');
  rmSync(paths.config);
  await joinAs('web-1', rootCertificates[1]);
  expect(server.presented).toEqual([]);
});

test.each(['refusal', 'lost response'] as const)(
  '--replace moves an agent to another server, and a %s leaves its credentials',
  async (failure) => {
    await joinAs('web-1');
    writeFileSync(paths.config, '');
    const readCredentials = () => [paths.token, paths.authority].map((path) => readFileSync(path, 'utf8'));
    const before = readCredentials();
    server = new MemoryServer();
    await expect(joinAs('web-1', rootCertificates[1])).rejects.toThrow('repeat the command with --replace');
    server.failure = failure;
    await expect(joinAs('web-1', rootCertificates[1], true)).rejects.toThrow(failure);
    expect(readCredentials()).toEqual(before);
    server.failure = undefined;
    expect(await joinAs('web-1', rootCertificates[1], true)).toMatchObject({ hasNewToken: true });
    expect(readTokenHost()).toBe('web-1');
    expect(server.presented).not.toContain(before[0]!.trim());
    expect(await joinAs(undefined, rootCertificates[1])).toMatchObject({ hasNewToken: false });
  },
);
