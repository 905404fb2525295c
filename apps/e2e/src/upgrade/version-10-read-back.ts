/** Assertions that a running system holds a fixture's data of cluster version 10. */
import type { BrokerQueries } from '@ringwatch/broker-client';
import { expect } from 'vitest';
import { request } from '../json-request.ts';
import type { Launched } from '../launcher.ts';
import { exportOfPods } from '../prometheus/pod-resources.ts';
import type { Version10Data } from './fixture.ts';
import { NOW } from './fixture-reports.ts';
import { WAIT } from './read-back.ts';
import { readAppliedRetentions, readRetirements } from './version-10-state.ts';
import { storedPoints } from './version-7-read-back.ts';

/** The snapshots have one retirement and one applied retention, and the logs have the later changes. */
export async function expectRetirementsAndRetentions(system: Launched, data: Version10Data): Promise<void> {
  expect(data.retirements.length).toBeGreaterThan(1);
  expect(data.appliedRetentions.length).toBeGreaterThan(1);
  await expect.poll(() => readRetirements(new URL(system.url).origin), WAIT).toEqual(data.retirements);
  await expect.poll(() => readAppliedRetentions(system.broker), WAIT).toEqual(data.appliedRetentions);
}

export async function expectPromotedAttribute(system: Launched, broker: BrokerQueries): Promise<void> {
  await request(`${system.broker}/v1/metrics`, 'POST', exportOfPods('pod.cpu', NOW * 1_000, true));
  const points = await storedPoints(broker, 'pod_cpu{k8s_pod_name="web-2"}');
  expect(Object.values(points)).toEqual([[[NOW * 1_000, 2]]]);
}
