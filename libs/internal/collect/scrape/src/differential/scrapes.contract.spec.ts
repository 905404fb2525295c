/** Each response, target file and file pattern that Prometheus accepts must give the same series here. */
// @module-tag prometheus
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { expect, onTestFinished, test, vi } from 'vitest';
import { importWithBug, type PlantedBug } from '../../../../../../tools/services/planted-bug.mjs';
import { IS_FULL } from '../../../../../../tools/services/seeds.mjs';
import { runOurs, runPrometheus, tempFile, WAIT } from '../prometheus/side-by-side.suite.ts';
import { seededChoice, SEEDS, type Choose } from './choices.suite.ts';
import { FRAMINGS, randomExposition } from './responses.suite.ts';
import { randomYaml, type Value } from './yaml-layouts.suite.ts';

type Parts = Parameters<typeof runOurs>[2];

interface Case {
  readonly kind: 'framing' | 'exposition' | 'file' | 'pattern';
  readonly input: string;
  readonly job: object;
}

interface Difference {
  readonly input: string;
  readonly expected: object;
  readonly actual: object;
}

const CASES_PER_KIND = IS_FULL ? 60 : 30;
/** Both programs scrape up to 300 targets of this process, each on a new connection. */
const SCRAPE_INTERVAL = '10s';
/** A comparison blocks the event loop that serves the targets. */
const COMPARING = { ...WAIT, interval: 2_500 };
const FILE_NAMES = ['k1', 'k22', 'n', '.k', 'é1', '😀', '!1', '{k,n}', '(k)', 'k-', 'a/k1', 'b/n'];
const TERMS = ['*', '*', '?', '?', 'k', '1', '[0-9]', '[^k]', '[!k]', '[k\\-é]', '\\k', '{k,n}', '(k)'];

/** Responds to `/N` with response N, and to other paths with the first one. */
async function serveRaw(responses: readonly string[]): Promise<string> {
  const server = createServer((socket) => {
    socket.on('error', () => socket.destroy());
    socket.once('data', (request) => {
      const index = Number(/^GET \/(\d+)/.exec(request.toString())?.[1] ?? 0);
      socket.end(responses[index] ?? '', 'latin1');
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function fileCases(address: string, choose: Choose): Case[] {
  const labels = { note: "it's a # b - c", version: '1.10', on: 'yes', words: 'a b c' };
  const groups: Value = [
    { targets: [address, address], labels },
    { labels: { n: '010' }, targets: [address] },
  ];
  const yaml = [
    ...Array.from({ length: CASES_PER_KIND }, () => randomYaml(groups, choose)),
    `- labels: &l {a: b}\n${`- targets: ['${address}']\n  labels: *l\n`.repeat(150)}`,
    `- targets: ['${address}']\n  labels: {a: !!int 1, b: ~, 1: 2001-01-01, <<: {c: d}, <<: {e: f}}`,
    `- targets: ['${address}']\n  labels:\n    a:\n    |\n      b\n    c:\td\n`,
    `- targets: ['${address}']\n  labels: {__scheme__: HTTP, __metrics_path__: 'a%2F b?'}\n---\n- labels:`,
  ];
  const json = [
    `[{"Targets": ["${address}"], "LABELS": {"A": "b", "c": null}}, {}]`,
    `[{"targets": [], "targets": ["${address}", null, ""], "labels": {"a": "café"}}]`,
  ];
  const toCase = (input: string, file: string): Case => ({
    kind: 'file',
    input,
    job: { file_sd_configs: [{ files: [file] }] },
  });
  return [
    ...yaml.map((text) => toCase(text, tempFile(choose(['a.yml', 'a.YAML']), text))),
    ...json.map((text) => toCase(text, tempFile('a.JSON', text))),
  ];
}

function patternCases(address: string, choose: Choose): Case[] {
  const folder = dirname(tempFile('README', ''));
  for (const name of FILE_NAMES) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, `${name}.json`), JSON.stringify([{ targets: [address], labels: { name } }]));
  }
  const random = Array.from({ length: 20 }, () => choose(TERMS) + choose(['', '*', choose(TERMS)]));
  return ['k[0-9]*', 'k?', '[ab]/*', '?/n', ...random].map((input) => ({
    kind: 'pattern',
    input,
    job: { file_sd_configs: [{ files: [`${folder}/${input}.json`] }] },
  }));
}

/** This event loop also serves the targets, so a pass over the series for each case would fail scrapes. */
function groupByCase(series: Record<string, number>): Record<string, number>[] {
  const groups: Record<string, number>[] = [];
  for (const [key, value] of Object.entries(series)) {
    const index = Number(/job="case-(\d+)"/.exec(key)?.[1]);
    groups[index] ??= {};
    groups[index][key] = value;
  }
  return groups;
}

/** Starts both programs. The returned function throws until both have scraped all their targets. */
async function startComparison(seed: number, run = runOurs): Promise<() => Promise<Difference[]>> {
  const choose = seededChoice(seed);
  const responses = [
    ...FRAMINGS.map((frame) => frame('a 1\n')),
    ...Array.from({ length: CASES_PER_KIND }, () => choose(FRAMINGS)(randomExposition(choose))),
  ];
  const address = await serveRaw(responses);
  const cases: Case[] = [
    ...responses.map((response, i): Case => ({
      kind: i < FRAMINGS.length ? 'framing' : 'exposition',
      input: response.slice(-500),
      job: { metrics_path: `/${i}`, static_configs: [{ targets: [address] }] },
    })),
    ...fileCases(address, choose),
    ...patternCases(address, choose),
  ];
  const jobs = cases.map(({ job }, i) => ({ job_name: `case-${i}`, ...job }));
  const configuration = JSON.stringify({
    global: { scrape_interval: SCRAPE_INTERVAL },
    scrape_configs: jobs,
  });
  const theirs = await runPrometheus(configuration);
  const ours = await run(configuration);

  return async () => {
    expect(ours.scraper.countTargets('unknown')).toBe(0);
    const stored = await theirs.series();
    const targets = await theirs.targets();
    expect(Object.keys(stored).filter((key) => key.startsWith('up{'))).toHaveLength(targets.length);
    const expectedByCase = groupByCase(stored);
    const actualByCase = groupByCase(ours.series);
    const results = cases.map(({ kind, input }, i) => ({
      kind,
      input,
      expected: expectedByCase[i] ?? {},
      actual: actualByCase[i] ?? {},
    }));
    const accepted = results.filter(
      ({ kind, expected }) =>
        kind === 'pattern' ||
        Object.entries(expected).some(([key, value]) => key.startsWith('up{') && value === 1),
    );
    const countAccepted = (wanted: Case['kind']): number =>
      accepted.filter(({ kind }) => kind === wanted).length;
    expect(countAccepted('framing')).toBe(FRAMINGS.length);
    expect(countAccepted('exposition')).toBeGreaterThan(CASES_PER_KIND / 2);
    expect(countAccepted('file')).toBeGreaterThan(CASES_PER_KIND / 2);
    return accepted.filter(({ expected, actual }) => !isDeepStrictEqual(actual, expected));
  };
}

test.each(SEEDS)(
  'the inputs of seed %i give the series that Prometheus stores',
  { timeout: 120_000 },
  async (seed) => {
    const listDifferences = await startComparison(seed);
    await expect.poll(listDifferences, COMPARING).toEqual([]);
  },
);

test.for<PlantedBug>([
  ['exposition.ts', 'end = endOfEntry(text, start);', ''],
  ['exposition.ts', 'next === undefined ? quoted', 'true ? quoted'],
  ['http-client.ts', "request.once('socket', readLeniently);", ''],
  ['prometheus/job-manager.ts', 'matchesHidden: true', 'matchesHidden: false'],
])('the comparison finds a bug in %s: %s', { tags: ['full'], timeout: 120_000 }, async (bug) => {
  const planted = await importWithBug<Parts>(
    new URL('..', import.meta.url),
    bug,
    'differential/parts.suite.ts',
  );
  const listDifferences = await startComparison(1, (configuration) => runOurs(configuration, {}, planted));
  expect(await vi.waitFor(listDifferences, COMPARING)).not.toEqual([]);
});
