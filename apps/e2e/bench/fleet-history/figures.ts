/** Measures the CPU of a page on several servers, and prints figures. */
import { cpuSecondsOf } from '../../src/process-usage.ts';
import type { Endpoint, Page } from './client.ts';

export const ROUNDS = 3;
/** These rounds come first. They compile the code, so a figure lists them separately. */
const COLD_ROUNDS = 2;
/** A round repeats a fast page for this long, because Linux counts CPU time in ticks of 10 ms. */
const ROUND_MS_MIN = 1_000;

export interface Contender {
  readonly name: string;
  readonly server: Endpoint & { readonly pids: readonly number[] };
  readonly page: Page;
}

export interface Figure {
  /** The server. */
  readonly name: string;
  readonly value: number;
  readonly latencyMs?: number;
  /** The values of the cold rounds. */
  readonly cold?: readonly number[];
}

type Round = Required<Omit<Figure, 'cold'>>;

export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] as number;
}

/** Returns the CPU per page in milliseconds, in the order of the contenders. */
export async function measureCpu(contenders: readonly Contender[]): Promise<Figure[]> {
  const rounds: Round[] = [];
  for (let i = 0; i < COLD_ROUNDS + ROUNDS; i++)
    for (const contender of contenders) rounds.push(await runRound(contender));
  return contenders.map(({ name }) => {
    const own = rounds.filter((one) => one.name === name);
    const cold = own.splice(0, COLD_ROUNDS).map((one) => round(one.value));
    const value = median(own.map((one) => one.value));
    return { name, value, cold, latencyMs: median(own.map((one) => one.latencyMs)) };
  });
}

async function runRound({ name, server, page }: Contender): Promise<Round> {
  const usedMs = (): number => server.pids.reduce((sum, pid) => sum + 1_000 * cpuSecondsOf(pid), 0);
  const beforeMs = usedMs();
  const startMs = performance.now();
  let count = 0;
  for (; performance.now() - startMs < ROUND_MS_MIN; count++) await page(server);
  return { name, value: (usedMs() - beforeMs) / count, latencyMs: (performance.now() - startMs) / count };
}

/** Prints each peer, followed by the first figure with its ratio to that peer. */
export function printFigures(subject: string, unit: string, [own, ...peers]: readonly Figure[]): void {
  if (own === undefined) return;
  if (peers.length === 0) print(subject, unit, own);
  for (const peer of peers) {
    print(subject, unit, peer);
    print(subject, unit, own, { against: peer.name, ratio: round(own.value / peer.value) });
  }
}

function print(
  subject: string,
  unit: string,
  { name, value, latencyMs, cold }: Figure,
  comparison = {},
): void {
  const figure = { bench: 'fleet-history', name: `${subject}: ${name}`, value: round(value), unit };
  console.log(JSON.stringify({ ...figure, latencyMs: latencyMs && round(latencyMs), cold, ...comparison }));
}

function round(value: number): number {
  return Number(value.toPrecision(3));
}
