import { createHash, X509Certificate } from 'node:crypto';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { CertificateRotation, ROTATE_EVERY_MS } from './certificate-rotation.ts';

const DAY_MS = 86_400_000;

/** Checks the conditions under which browsers accept a certificate by its hash. */
function expectAcceptable({ current, hashes }: CertificateRotation, nowMs: number): void {
  const { raw, validFrom, validTo, publicKey } = new X509Certificate(current.certificate);
  expect(hashes).toContain(createHash('sha256').update(raw).digest('base64'));
  expect(publicKey.asymmetricKeyDetails?.namedCurve).toBe('prime256v1');
  expect(Date.parse(validTo) - Date.parse(validFrom)).toBeLessThan(14 * DAY_MS);
  expect(Date.parse(validFrom)).toBeLessThan(nowMs - DAY_MS);
  expect(Date.parse(validTo)).toBeGreaterThan(nowMs + DAY_MS);
}

test('each daily certificate is acceptable, and was advertised before its use', async () => {
  const clock = new FakeClock();
  const rotation = await CertificateRotation.create(clock);
  for (let day = 0; day < 20; day++) {
    const [before, advertised] = [rotation.current.hash, rotation.hashes];
    clock.jumpWall(ROTATE_EVERY_MS - 1);
    expect(await rotation.rotateIfDue()).toBe(false);
    expectAcceptable(rotation, clock.nowMs());
    clock.jumpWall(1);
    expect(await rotation.rotateIfDue()).toBe(true);
    expect(rotation.current.hash).not.toBe(before);
    expect(advertised).toContain(rotation.current.hash);
  }
});

test.each([30, -30])('a clock jump of %i days yields an acceptable certificate at once', async (days) => {
  const clock = new FakeClock();
  const rotation = await CertificateRotation.create(clock);
  clock.jumpWall(days * DAY_MS);
  expect(await rotation.rotateIfDue()).toBe(true);
  expectAcceptable(rotation, clock.nowMs());
});
