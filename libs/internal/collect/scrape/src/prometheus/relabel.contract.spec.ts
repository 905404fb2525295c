/** Seeded random rules must give the labels that a real Prometheus gives. */
// @module-tag prometheus
import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test, vi } from 'vitest';
import { IS_FULL } from '../../../../../../tools/services/seeds.mjs';
import { importWithBug } from '../../../../../../tools/services/planted-bug.mjs';
import { storedLabelsOf } from '../target.ts';
import { loadPrometheusConfig } from './prometheus-config.ts';
import { compileRelabel, RELABEL_ACTIONS } from './relabel.ts';
import { runPrometheus, serve, tempFile, WAIT } from './side-by-side.suite.ts';

const JOBS = IS_FULL ? 400 : 200;
const NAMES = ['a', 'b', 'ab', 'c.d', '__tmp', '__meta_x'];
const VALUES = ['', 'a', 'a', 'b:80', 'Straße İ', 'ΟΔΟΣ', 'a\nb', 'x;y', '😀'];
const PATTERNS = [
  '(.*)',
  '(.+)',
  '',
  'a|b',
  '(a)|(b).*',
  '([^:]+)(?::\\d+)?;(.*)',
  '(?P<n>.)(.*?)b?',
  '(?i)A.*',
  '(.*);',
];
const TEMPLATES = [
  '$1',
  '${1}x',
  '$1x',
  '$2:$1',
  '$n',
  '$$1',
  '$',
  '${1',
  '$0',
  '$01',
  '$constructor',
  '',
  'k',
];
const BUGS: [title: string, from: string, to: string][] = [
  ['the hash uses its first half', 'BE(8)', 'BE(0)'],
  ['a pattern is not anchored', '!match.matches()', '!match.find()'],
  ['an empty value deletes nothing', "'') labels.delete(name)", "'') void 0"],
  ['upper case expands a character', 'upper.length === char.length', 'true'],
];

/** No rule can change the job, the address or the request. */
function randomJob(seed: number, address: string) {
  const random = new SeededRandom(seed);
  const pick = <T>(choices: readonly T[]): T => choices[randomBelow(random, choices.length)] as T;
  const rule = (_: unknown, i: number): object => {
    const action = pick([...RELABEL_ACTIONS, 'replace', 'replace', 'replace', 'replace']);
    const sources = { action, source_labels: Array.from({ length: pick([0, 1, 1, 2]) }, () => pick(NAMES)) };
    if (action === 'labeldrop') return { action, regex: pick(['a', 'a.*', 'b|c.d']) };
    if (action === 'labelkeep') return { action, regex: `job|__.*__|${pick(['a', '.b', '.{1,3}'])}` };
    if (action === 'labelmap')
      return { action, regex: pick(['a(.*)', '__meta_(.+)', '(.)']), replacement: `m${i}_$1` };
    if (action === 'keep' || action === 'drop') return { ...sources, regex: pick(PATTERNS) };
    if (action !== 'replace')
      return { ...sources, target_label: pick(NAMES), modulus: action === 'hashmod' ? 1_000 : 0 };
    const fields = { regex: pick(PATTERNS), replacement: pick(TEMPLATES), separator: pick([';', '']) };
    return { ...sources, ...fields, target_label: pick([...NAMES, 't$1']) };
  };
  const labels = Object.fromEntries(NAMES.map((name) => [name, pick(VALUES)]));
  return {
    job_name: `seed ${seed}`,
    static_configs: [{ targets: [address], labels }],
    relabel_configs: Array.from({ length: pick([1, 2, 4]) }, rule),
  };
}

test("random rules give Prometheus' labels, and planted bugs do not", { timeout: 120_000 }, async () => {
  const instance = await serve((_, response) => response.end());
  const written = Array.from({ length: JOBS }, (_, seed) => randomJob(seed + 1, instance));
  const configuration = JSON.stringify({ global: { scrape_interval: '1d' }, scrape_configs: written });
  const prometheus = await runPrometheus(configuration);
  const { jobs } = await loadPrometheusConfig(tempFile('prometheus.yml', configuration), 'all');
  const resultsOf = (compile: typeof compileRelabel) =>
    jobs.map(({ name, targetRules }, i) => {
      const labels = compile(targetRules)({ job: name, ...written[i]!.static_configs[0]!.labels });
      return labels && { instance, ...storedLabelsOf(labels) };
    });
  const ours = resultsOf(compileRelabel);
  expect(ours.filter(Boolean).length).toBeGreaterThan(JOBS / 2);
  await vi.waitFor(async () => {
    const theirs = new Map((await prometheus.targets()).map(({ labels }) => [labels['job'], labels]));
    expect(ours).toEqual(jobs.map(({ name }) => theirs.get(name)));
  }, WAIT);
  for (const [title, from, to] of BUGS) {
    const planted = await importWithBug<typeof import('./relabel.ts')>(
      new URL('..', import.meta.url),
      ['prometheus/relabel.ts', from, to],
      'prometheus/relabel.ts',
    );
    expect(resultsOf(planted.compileRelabel), `bug: ${title}`).not.toEqual(ours);
  }
});
