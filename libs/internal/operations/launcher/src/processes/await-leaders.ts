/** The apps listen before their first elections have ended, but commands and writes need the leaders. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Endpoints } from '../endpoints.ts';
import type { GetJson } from '../local-json.ts';
import { brokerNames } from '../ports.ts';

const WAIT_MAX_MS = 15_000;
const POLL_MS = 100;
/** The brokers' checks of their leaders, and the gateway's check of its connection to the brokers. */
const CHECKS = ['cluster', 'partitions', 'brokers'];

interface Readiness {
  readonly checks?: Readonly<Record<string, { readonly state: string; readonly detail?: string }>>;
}

/** Returns the problems that remain at the time limit. A degraded system runs, so that it can be repaired. */
export async function awaitLeaders(endpoints: Endpoints, brokers: number, get: GetJson): Promise<string[]> {
  const names = [...brokerNames(brokers), 'gateway'];
  const deadlineMs = performance.now() + WAIT_MAX_MS;
  for (;;) {
    const byApp = await Promise.all(names.map((name) => listProblems(name, endpoints.url(name), get)));
    const problems = byApp.flat();
    if (problems.length === 0 || performance.now() >= deadlineMs) return problems;
    await delay(POLL_MS);
  }
}

async function listProblems(name: string, url: string, get: GetJson): Promise<string[]> {
  try {
    const { checks = {} } = (await get(`${url}/readyz`)) as Readiness;
    const failing = CHECKS.flatMap((check) => checks[check] ?? []).filter(({ state }) => state !== 'ok');
    return failing.map(({ state, detail = state }) => `${name} is not ready: ${detail}`);
  } catch (error) {
    // Waiting helps only with a busy app. The supervisor reports an app that has exited.
    return (error as Error).name === 'AbortError' ? [`${name} does not respond`] : [];
  }
}
