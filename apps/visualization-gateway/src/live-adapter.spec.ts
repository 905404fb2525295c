import type { IncomingMessage } from 'node:http';
import { Fault } from '@ringwatch/kernel';
import { TrustedProxies, type Access } from '@ringwatch/service';
import { expect, test } from 'vitest';
import { Admission, type AdmissionOptions } from './live-adapter.ts';
import { ROUTE_RIGHTS } from './route-rights.ts';

const PER_ADDRESS = 2;
const admissionOf = (trusted: readonly string[], more: Partial<AdmissionOptions> = {}): Admission =>
  new Admission({
    listen: '0.0.0.0',
    allowedOrigins: [],
    socketsMax: 1_000,
    socketsPerAddressMax: PER_ADDRESS,
    trustedProxies: new TrustedProxies(trusted),
    readiness: { draining: false },
    rights: ROUTE_RIGHTS,
    ...more,
  });
const viewer = (from: string, forwarded: string): IncomingMessage =>
  ({
    socket: { remoteAddress: from },
    headers: { 'x-forwarded-for': forwarded },
  }) as unknown as IncomingMessage;

test('300 viewers behind a trusted proxy are accepted, each counted by its own address', () => {
  const admission = admissionOf(['10.0.0.1']);
  for (let i = 0; i < 300; i++) {
    const request = viewer('10.0.0.1', `203.0.${i >> 8}.${i & 255}`);
    expect(admission.refusal(request)).toBeUndefined();
    admission.enter(request);
  }
});

test("an untrusted client's forwarding header is ignored, and its third socket gets Retry-After", () => {
  const admission = admissionOf(['10.0.0.1']);
  for (let i = 0; i < PER_ADDRESS; i++) admission.enter(viewer('192.0.2.1', `203.0.113.${i}`));
  expect(admission.refusal(viewer('192.0.2.1', '203.0.113.9'))).toMatchObject({
    status: 429,
    headers: { 'Retry-After': expect.stringMatching(/^\d+$/) },
  });
});

test('the limit per address applies to a client behind the proxy', () => {
  const admission = admissionOf(['10.0.0.1']);
  for (let i = 0; i < PER_ADDRESS; i++) admission.enter(viewer('10.0.0.1', '203.0.113.1'));
  expect(admission.refusal(viewer('10.0.0.1', '203.0.113.1'))?.status).toBe(429);
  expect(admission.refusal(viewer('10.0.0.1', '203.0.113.2'))).toBeUndefined();
});

test.each(['UPGRADE /live', 'FRAME /live/ping'])(
  'the gateway does not start while %s says nothing',
  (route) => {
    const { [route]: _, ...rights } = ROUTE_RIGHTS;
    expect(() => admissionOf([], { rights })).toThrow(`${route} declares no required right`);
  },
);

test('a frame is rejected if the client lacks its right, although the socket is open', () => {
  const access = { refusal: (_: unknown, need: string) => new Fault('permission_denied', need) };
  const rights = { ...ROUTE_RIGHTS, 'FRAME /live/ping': 'operate' } as const;
  const guard = admissionOf([], { rights, access: access as Access }).guardOf(viewer('10.0.0.1', ''));
  expect([guard('ping')?.detail, guard('subscribe')]).toEqual(['operate', undefined]);
});

test('a client that holds all sockets leaves a reserve to others', () => {
  const admission = admissionOf([], { socketsMax: 8, socketsPerAddressMax: 100 });
  const leave = Array.from({ length: 8 }, () => admission.enter(viewer('192.0.2.1', '')));
  expect(admission.refusal(viewer('192.0.2.1', ''))).toMatchObject({ status: 503 });
  expect(admission.refusal(viewer('192.0.2.2', ''))).toBeUndefined();
  leave[0]?.();
  expect(admission.refusal(viewer('192.0.2.1', ''))).toBeUndefined();
});
