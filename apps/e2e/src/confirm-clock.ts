import { request } from './json-request.ts';

/** Confirms the date that a broker shows, as an operator does after real downtime. */
export async function confirmClock(http: string): Promise<void> {
  const url = `${http}/api/v1/cluster/clock`;
  const { timeMs } = (await request(url)) as { timeMs: number };
  await request(`${url}/confirm?date=${new Date(timeMs).toISOString().slice(0, 10)}`, 'POST');
}
