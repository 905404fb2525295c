/** Reports over the framed transport meet the same rules as over gRPC. Each claim is tested on both. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { connect, createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ChannelCredentials, connectivityState, status, type ServiceError } from '@grpc/grpc-js';
import { formatToken, hashSecret, parseToken, TOKEN_BYTES, type TokenRule } from '@ringwatch/access';
import { IngestServiceClient, type BatchAck } from '@ringwatch/contracts';
import { MEMBER_METADATA, replaceFile, systemClock } from '@ringwatch/kernel/system';
import { encodeBlock, reportOf } from '@ringwatch/metrics';
import { framedChannels } from '@ringwatch/service';
import { ChildApp, newAuthority, stopAll } from '@ringwatch/testing';
import { Certificates } from '@ringwatch/tls';
import { writeCertificates, type CertificateSubject } from '@ringwatch/tls/authority';
import { channelCredentials, PlaintextCredentials, tokenCredentials } from '@ringwatch/tls/grpc';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { appMain } from '../system.ts';
import { IS_ROOT, LocalUser, NOBODY } from './local-user.ts';

const SOON = { timeout: 20_000, interval: 100 };
const ROLES = { web: ['report:web-*'], viewer: ['read'], slow: ['report'] };
const LIMITS = { slow: { reportsPerSecond: 1 } };

const authority = await newAuthority();
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-framed-reports-'));
const rulesFile = join(folder, 'access.json');
const caFile = join(folder, 'ca.pem');
const tokens: Record<string, TokenRule> = {};
let secure: ChildApp;
let plain: ChildApp;

writeFileSync(caFile, authority.certificate);

function writeRules(): Promise<void> {
  return replaceFile(rulesFile, JSON.stringify({ version: 1, roles: ROLES, limits: LIMITS, tokens }));
}

/** Call it before the brokers start. Without a role, they do not know the token. */
function issueToken(role?: string) {
  const token = formatToken(randomBytes(TOKEN_BYTES));
  const { id = '', secret = '' } = parseToken(token) ?? {};
  if (role !== undefined) tokens[id] = { name: id, role, hash: hashSecret(secret).toString('hex') };
  const tokenFile = join(folder, id);
  writeFileSync(tokenFile, token);
  const credentials = tokenCredentials({ tokenFile, authority: caFile, clock: systemClock, readsOnce: true });
  return { id, credentials };
}

async function issueCertificate(subject: CertificateSubject, from = authority): Promise<ChannelCredentials> {
  const own = mkdtempSync(join(folder, 'certificates'));
  const ca = `${authority.certificate}${from.certificate}`;
  await writeCertificates(own, { ...(await from.issue(subject)), ca });
  return channelCredentials(Certificates.open(own, { clock: systemClock }));
}

function start(app: string, ...flags: string[]): Promise<ChildApp> {
  const args = ['--http-port', '0', '--data-dir', mkdtempSync(join(folder, app)), ...flags];
  return ChildApp.start({ main: appMain(app), args });
}

async function readMetric(app: ChildApp, name: string): Promise<number> {
  const text = await (await fetch(`${app.http}/metrics`)).text();
  return Number(new RegExp(`^${name}\\S* (\\d+)$`, 'm').exec(text)?.[1]);
}

beforeAll(async () => {
  await writeRules();
  const own = mkdtempSync(join(folder, 'certificates'));
  await writeCertificates(
    own,
    await authority.issue({ role: 'broker', name: 'one', addresses: ['127.0.0.1'] }),
  );
  const flags = ['--grpc-port', '0', '--access', rulesFile];
  [secure, plain] = await Promise.all([
    start('broker', ...flags, '--certificates', own),
    start('broker', ...flags),
  ]);
});

afterAll(stopAll);

describe.each(['frames', 'gRPC'])('over %s', (transport) => {
  const issued = {
    web: issueToken('web'),
    viewer: issueToken('viewer'),
    slow: issueToken('slow'),
    unknown: issueToken(),
  };
  let hosts = 0;

  /** `send` resolves with `stored`, the reason of a refused report, or the status that ends the stream. */
  function openStream(address: string, credentials: ChannelCredentials) {
    const options = transport === 'frames' ? { channelFactoryOverride: framedChannels(systemClock) } : {};
    const client = new IngestServiceClient(address, credentials, options);
    const call = client.push();
    const ended = (once(call, 'error') as Promise<[ServiceError]>).then(([{ code }]) => status[code]);
    onTestFinished(() => {
      call.cancel();
      client.close();
    });
    const send = (prefix: string, count = 1): Promise<string> => {
      const timestamp = Date.now() / 1_000;
      const reports = Array.from({ length: count }, () =>
        reportOf({ hostId: `${prefix}-${transport}-${hosts++}`, timestamp, metrics: { load1: 1 } }),
      );
      call.write({ sequence: 0, schemas: [], reports: [], block: encodeBlock(reports) });
      const acknowledged = new Promise<BatchAck>((resolve) => call.once('data', resolve));
      return Promise.race([ended, acknowledged.then(({ faults }) => faults[0]?.reason ?? 'stored')]);
    };
    /** The underlying channel of gRPC stays idle while frames carry the calls. */
    const usedTransport = (): string =>
      client.getChannel().getConnectivityState(false) === connectivityState.IDLE ? 'frames' : 'gRPC';
    return { send, ended, usedTransport };
  }

  test('a token reports for the hosts of its scope, until it is revoked', async () => {
    const { id, credentials } = issued.web;
    const stream = openStream(secure.grpc, credentials);
    expect(await stream.send('db')).toBe('host_not_permitted');
    expect(await stream.send('web')).toBe('stored');
    expect(stream.usedTransport()).toBe(transport);
    delete tokens[id];
    await writeRules();
    expect(await stream.ended).toBe('UNAUTHENTICATED');
  });

  test('an unknown token, and a token without the right, are refused', async () => {
    const unknown = openStream(secure.grpc, issued.unknown.credentials);
    expect(await unknown.send('web')).toBe('UNAUTHENTICATED');
    const viewer = openStream(secure.grpc, issued.viewer.credentials);
    expect(await viewer.send('web')).toBe('PERMISSION_DENIED');
    expect(viewer.usedTransport()).toBe(transport);
  });

  test("a token's rate limit applies", async () => {
    const stream = openStream(secure.grpc, issued.slow.credentials);
    expect(await stream.send('web', 100)).toBe('stored');
    expect(await stream.send('web')).toBe('too_many_reports_per_second');
  });

  test("a certificate's host limit applies, and a certificate of another CA is refused", async () => {
    const subject = { role: 'agent', name: 'web', hosts: ['web-*'] } as const;
    const stream = openStream(secure.grpc, await issueCertificate(subject));
    expect(await stream.send('db')).toBe('host_not_permitted');
    expect(await stream.send('web')).toBe('stored');
    expect(stream.usedTransport()).toBe(transport);
    const foreign = openStream(secure.grpc, await issueCertificate(subject, await newAuthority()));
    expect(await foreign.send('web')).toBe('UNAVAILABLE');
  });

  const asMember = (others = {}) =>
    new PlaintextCredentials(() => ({ [MEMBER_METADATA]: 'true', ...others }));

  test("without certificates, only the owner's own processes need no token", async () => {
    const member = openStream(plain.grpc, asMember());
    expect(await member.send('db')).toBe('stored');
    expect(member.usedTransport()).toBe(transport);
    expect(await openStream(plain.grpc, ChannelCredentials.createInsecure()).send('db')).toBe(
      'UNAUTHENTICATED',
    );
    const forwarded = asMember({ 'x-forwarded-for': '127.0.0.2' });
    expect(await openStream(plain.grpc, forwarded).send('db')).toBe('UNAUTHENTICATED');
  });

  test.runIf(IS_ROOT)('another user cannot claim to be a member', async () => {
    using nobody = new LocalUser(NOBODY);
    const stream = openStream(await nobody.reach(plain.grpc), asMember());
    expect(await stream.send('db')).toBe('UNAUTHENTICATED');
    expect(stream.usedTransport()).toBe(transport);
  });
});

/** Opens a proxy that, like those for gRPC, speaks only HTTP/2. @returns its address. */
async function openGrpcProxy(broker: string): Promise<string> {
  const upstream = connect(`http://${broker}`).on('error', () => undefined);
  const proxy = createServer().on('stream', (near: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
    const far = upstream.request(headers);
    let trailers: IncomingHttpHeaders = {};
    for (const stream of [near, far]) stream.on('error', () => undefined);
    near.on('wantTrailers', () => near.sendTrailers(trailers)).pipe(far);
    far.on('trailers', (received: IncomingHttpHeaders) => (trailers = received));
    far.on('response', (response) => {
      near.respond(response, { waitForTrailers: true });
      far.pipe(near);
    });
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    upstream.destroy();
    proxy.close();
  });
  return `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}

test('an agent uses frames, and gRPC behind a proxy without losing a connection', async () => {
  const broker = await start('broker', '--grpc-port', '0');
  const addresses = { direct: broker.grpc, proxied: await openGrpcProxy(broker.grpc) };
  for (const [hostId, address] of Object.entries(addresses)) {
    const agent = await start('agent', '--brokers', address, '--host-id', hostId);
    await expect.poll(() => readMetric(agent, 'agent_stored_reports_total'), SOON).toBeGreaterThan(0);
    expect(await readMetric(broker, 'ringwatch_framed_senders')).toBe(1);
    expect(agent.lines.filter((line) => line.includes('broker lost'))).toEqual([]);
  }
});
