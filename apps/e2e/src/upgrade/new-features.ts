/** Asserts that a migrated cluster stores the kinds of data that its former version lacked. */
import { expect } from 'vitest';
import { exportPoint, writeHistogram } from '../ingest/histogram-requests.ts';
import type { Launched } from '../launcher.ts';
import { request } from '../json-request.ts';
import { NOW } from './fixture-reports.ts';

export async function expectHistogramsAndDeltas({ broker, url }: Launched): Promise<void> {
  const common = { instance: 'migrated', timeMs: NOW * 1_000 };
  expect(await writeHistogram(broker, 1, { ...common, name: 'native' })).toMatchObject({ status: 204 });
  expect(await exportPoint(broker, 'delta', { ...common, name: 'delta' })).toMatchObject({ body: {} });
  for (const query of ['histogram_count(native)', 'sum(delta)']) {
    const response = await request(`${url}prometheus/api/v1/query?query=${query}&time=${NOW}`);
    expect(response).toMatchObject({ data: { result: [{ value: [NOW, '5'] }] } });
  }
}
