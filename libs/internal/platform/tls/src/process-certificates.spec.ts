import { FakeClock, MemoryLogger } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test } from 'vitest';
import { certify, newAuthority } from './fake.ts';
import { processCertificates, type CertifiedProcess } from './process-certificates.ts';

const HOUR_MS = 3_600_000;
const authority = await newAuthority();

// The CA backdates a certificate by an hour, which counts as part of its lifetime.
test.each([
  { days: 3, warningHours: 73 / 6 },
  { days: 1, warningHours: 25 / 6 },
  { days: 90, warningHours: 14 * 24 },
  { days: 365, warningHours: 14 * 24 },
])('a certificate for $days days is ok until $warningHours h are left', async ({ days, warningHours }) => {
  const folder = await certify(authority, 'agent', 'a', days);
  const clock = new FakeClock();
  clock.jumpWall(Date.now() - clock.nowMs());
  const gauges = new Map<string, () => number>();
  const checks: Parameters<CertifiedProcess['readiness']['watch']>[1][] = [];
  const process: CertifiedProcess = {
    logger: new MemoryLogger(),
    readiness: { watch: (_name, read) => void checks.push(read) },
    metrics: { gauge: (name, _help, _labels, read) => gauges.set(name, read), counter: () => undefined },
    lifecycle: { on: (_stage, _name, run) => onTestFinished(run) },
  };
  const { expiresAtMs = 0 } = processCertificates(folder, 'agent', process, clock)?.current ?? {};
  const dueMs = expiresAtMs - warningHours * HOUR_MS;
  const stateAt = (atMs: number): string | undefined => {
    clock.jumpWall(atMs - clock.nowMs());
    return checks[0]?.().state;
  };
  expect([Date.now(), dueMs - 5_000, dueMs + 5_000].map(stateAt)).toEqual(['ok', 'ok', 'degraded']);
  expect(gauges.get('certificate_renewal_due_timestamp_seconds')?.()).toBeCloseTo(dueMs / 1_000, -1);
});
