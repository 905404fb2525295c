import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { planStages } from './test-run/phases.mjs';

interface Job {
  readonly 'timeout-minutes': number;
  readonly container?: { readonly image: string; readonly options?: string };
  readonly strategy?: { readonly matrix: { readonly phases: readonly string[] } };
  readonly steps: readonly { readonly if?: string; readonly run?: string; readonly uses?: string }[];
}

/** The limit for `npm test` on two cores. */
const SUITE_MINUTES_MAX = 15;

const WORKFLOWS = new URL('../.github/workflows/', import.meta.url);
/** The first major version of each action whose runtime GitHub's runners still have. */
const ACTION_MAJORS_MIN: Readonly<Record<string, number>> = {
  'actions/cache': 5,
  'actions/checkout': 5,
  'actions/setup-node': 5,
  'actions/upload-artifact': 6,
  'mamba-org/setup-micromamba': 3,
};

function readJobs(file: string): Record<string, Job> {
  return parse(readFileSync(new URL(file, WORKFLOWS), 'utf8')).jobs;
}

function readJob(workflow: string, name: string): Job {
  return readJobs(`${workflow}.yml`)[name] as Job;
}

function listPhases(isFull: boolean): string[] {
  const scope = { nxScope: [], folders: [], e2eFolders: [], subjects: undefined, shard: undefined };
  const stages: { name: string }[][][] = planStages(scope, isFull);
  return stages.flat(2).map(({ name }) => name);
}

const push = readJob('ci', 'test');
const full = readJob('scheduled', 'full');
const jobs = readdirSync(WORKFLOWS).flatMap((file) => Object.values(readJobs(file)));

test('every container has an init process, which reaps the processes that tests kill', () => {
  for (const container of jobs.flatMap((job) => job.container ?? []))
    expect(container.options).toContain('--init');
});

test('every job runs on the Node that the package requires', () => {
  const { engines } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8'));
  for (const job of jobs) {
    const major = /(?:node:|"node-version":)(\d+)/.exec(JSON.stringify(job))?.[1];
    expect(`>=${major}`).toBe(engines.node);
  }
});

test('no action needs a retired runtime', () => {
  for (const uses of jobs.flatMap(({ steps }) => steps.flatMap((step) => step.uses ?? []))) {
    const [action = '', major] = uses.split('@v');
    expect(Number(major)).toBeGreaterThanOrEqual(ACTION_MAJORS_MIN[action] ?? Infinity);
  }
});

test('a push runs the whole suite, with time for a runner that is three times slower', () => {
  expect(push.steps.find((step) => step.if === "github.event_name == 'push'")?.run).toBe(
    '.ci/run ${{ matrix.phases }}',
  );
  const words = push.strategy?.matrix.phases.flatMap((part) => part.split(' '));
  expect(new Set(words)).toEqual(new Set([...listPhases(false), '--shard=1/2', '--shard=2/2']));
  expect(push['timeout-minutes']).toBeGreaterThanOrEqual(3 * SUITE_MINUTES_MAX);
});

test('the suites run on Debian 12, which has clang 14', () => {
  for (const { container } of [push, full]) expect(container?.image).toMatch(/-bookworm$/);
});

test('both workflows fetch the conformance data before they test', () => {
  for (const { steps } of [push, full]) {
    const commands = steps.flatMap(({ run = '' }) => /fetch-test-data|\.ci\/run|test:full/.exec(run) ?? []);
    expect(commands[0]).toBe('fetch-test-data');
  }
});

test("both workflows always have micromamba, which installs conda-forge's test programs", () => {
  for (const { steps } of [push, full]) {
    const setups = steps.filter(({ uses }) => uses?.startsWith('mamba-org/setup-micromamba@'));
    expect(setups.map((step) => step.if)).toEqual([undefined]);
  }
});

test('the scheduled workflow runs every phase of the full suite once', () => {
  const scheduled = full.strategy?.matrix.phases.flatMap((part) => part.split(' '));
  expect(scheduled?.toSorted()).toEqual(listPhases(true).toSorted());
});

test('the scheduled workflow runs the Consul image of the Compose file, and the newest image', () => {
  const compose = parse(readFileSync(new URL('../docker/compose.yaml', import.meta.url), 'utf8'));
  expect(readJob('scheduled', 'consul-versions').strategy?.matrix).toEqual({
    image: [compose.services.consul.image, 'hashicorp/consul:latest'],
  });
});
