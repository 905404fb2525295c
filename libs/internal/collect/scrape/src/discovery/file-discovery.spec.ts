import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { FakeClock } from '@ringwatch/kernel/fake';
import { discoverFiles, POLL_MS } from './file-discovery.ts';
import { fileTargetsOf, parseTargetFile } from './target-file.ts';
import type { Discovery } from '../target.ts';

const targetOf = fileTargetsOf({ hostId: 'web-1', intervalMs: 1_000, timeoutMs: 1_000 });
const parse = (path: string, text: string | Buffer) => parseTargetFile(path, Buffer.from(text), targetOf);
const YAML = '# Databases\n- targets:\n    - db-1:9100\n  labels: &common\n    version: 1.10\n    rack:\n';

test.each([
  ['node.json', '[{"targets": ["db-1:9100"], "labels": {"version": "1.10"}}, {"targets": null}]'],
  ['node.yml', YAML],
  ['node.yml', `---\n${YAML}- targets: []\n  labels:\n    <<: *common\n---\n`],
  ['node.yaml', YAML.replaceAll('\n', '\r')],
  ['node.yaml', Buffer.from(`\ufeff${YAML.replaceAll('\n', '\r\n')}`, 'utf16le')],
])('%s is read, and its name is the default job (%#)', async (path, text) => {
  expect(await parse(path, text)).toMatchObject({
    targets: [{ id: 'up{instance="db-1:9100",job="node",version="1.10"}' }],
    problems: [],
  });
});

test.each([
  ['a.json', '[{"targets": ["a:1"],}]', /a\.json.*line 1/],
  ['a.json', '{"targets": ["a:1"]}', /expected a list of target groups/],
  ['a.json', '["a:1"]', /group 1: expected "targets" and "labels"/],
  ['a.json', '[{"labels": {"port": 1}}]', /"port" must be a string/],
  ['a.json', '```json\n[]\n```', /line 1: remove the Markdown fence/],
  ['a.yml', '- targets:\u00A0[a:1]', /line 1: use an ordinary space/],
  ['a.yml', '- target: [a:1]', /unknown key "target"/],
  ['a.yml', '- targets: a:1', /must be a list of strings/],
  ['a.yml', '- labels: [a]', /must be a mapping/],
  ['a.yml', '- labels: {a: b, a: c}', /line 1: invalid YAML.*unique/],
])('%s with %j is refused', async (path, text, message) => {
  await expect(parse(path, text)).rejects.toThrow(message);
});

test('an invalid target does not affect the others', async () => {
  expect(await parse('a.yml', '- targets: ["http://a:1", "b:1"]')).toMatchObject({
    targets: [{ hostId: 'b' }],
    problems: [expect.stringContaining('a.yml, group 1: invalid scrape target "http://a:1"')],
  });
});

test.each([
  ['- target: [x:1]', 'group 2: unknown key "target"'],
  ['- targets: x:1', 'group 2: "targets" must be a list'],
  ['- x:1', 'group 2: expected "targets" and "labels"'],
  ['- targets: [x:1', 'invalid YAML'],
  ['- targets: ["x:1]', 'invalid YAML'],
  ['- targets: [x:1]\n\tlabels: {}', 'line 4'],
  ['- checks: [http://x]', 'Checks need a file of --scrape-file'],
])('the entry %j stops no other', async (entry, problem) => {
  const { targets, problems } = await parse(
    'a.yml',
    `# Hosts\n- targets: [a:1]\n${entry}\n- targets: [b:1]\n`,
  );
  expect(targets.map(({ hostId }) => hostId)).toEqual(['a', 'b']);
  expect(problems[0]).toContain(problem);
});

test('a second YAML document is reported, and the first one is used', async () => {
  expect(await parse('a.yml', '- targets: [a:1]\n---\n- targets: [b:1]')).toMatchObject({
    targets: [{ hostId: 'a' }],
    problems: [expect.stringContaining('several documents')],
  });
});

function follow(name: string, otherNames: readonly string[] = []) {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-targets-'));
  const [clock, stop] = [new FakeClock(), new AbortController()];
  let current: Discovery | undefined;
  const onChange = (discovery: Discovery): void => void (current = discovery);
  const listOtherReaders = () => otherNames.map((other) => ({ pattern: join(folder, other) }));
  const options = { pattern: join(folder, name), listOtherReaders, targetOf, clock, onChange };
  const running = discoverFiles(options, stop.signal);
  onTestFinished(async () => {
    stop.abort();
    await running;
    rmSync(folder, { recursive: true });
  });
  const idle = () => vi.waitUntil(() => clock.pending === 1, { timeout: 20_000, interval: 5 });
  const poll = async (times: number) => {
    for (let i = 0; i < times; i++) await idle().then(() => clock.advance(POLL_MS));
    await idle();
    return { hosts: current?.targets.map(({ hostId }) => hostId), problems: current?.problems };
  };
  return { folder, poll };
}

test('files are reloaded: an invalid file keeps its targets, and a deleted file loses them', async () => {
  const { folder, poll } = follow('*.yml');
  expect(await poll(0)).toEqual({ hosts: [], problems: [] });
  writeFileSync(join(folder, 'a.yml'), '- targets: [a:1]');
  writeFileSync(join(folder, 'b.yml'), '- targets: [b:1]');
  writeFileSync(join(folder, 'c.yml.tmp'), '- targets: [c:1]');
  expect(await poll(2)).toEqual({ hosts: ['a', 'b'], problems: [] });
  writeFileSync(join(folder, 'a.yml'), '');
  expect(await poll(1)).toEqual({ hosts: ['a', 'b'], problems: [] });
  writeFileSync(join(folder, 'a.yml'), '- targets: [');
  expect(await poll(2)).toEqual({ hosts: ['a', 'b'], problems: [expect.stringContaining('invalid YAML')] });
  rmSync(join(folder, 'a.yml'));
  expect(await poll(2)).toEqual({ hosts: ['b'], problems: [] });
}, 60_000);

test('a file with an invalid group runs its valid groups, and keeps its previous targets', async () => {
  const { folder, poll } = follow('a.yml');
  const change = async (text: string): Promise<unknown> => {
    writeFileSync(join(folder, 'a.yml'), text);
    return (await poll(2)).hosts;
  };
  await poll(0);
  expect(await change('- targets: [a:1]\n- target: [b:1]')).toEqual(['a']);
  expect(await change('- targets: [a:1]\n- targets: [b:1]')).toEqual(['a', 'b']);
  expect(await change('- targets: [a:1, c:1]\n- target: [b:1]')).toEqual(['a', 'c', 'b']);
  expect(await change('- targets: [c:1]')).toEqual(['c']);
}, 60_000);

test('a missing file is a problem until it is created', async () => {
  const { folder, poll } = follow('a.json');
  expect(await poll(0)).toEqual({ hosts: [], problems: [expect.stringContaining('does not exist')] });
  writeFileSync(join(folder, 'a.json'), '[{"targets": ["localhost:1"]}]');
  expect(await poll(2)).toEqual({ hosts: ['web-1'], problems: [] });
}, 60_000);

test.each(['a.yml', 'a.*', 'link.json'])(
  'a file has no targets while another discovery reads %s',
  async (other) => {
    const otherNames = ['absent/*.yml', other];
    const { folder, poll } = follow('*.yml', otherNames);
    await poll(0);
    writeFileSync(join(folder, 'a.yml'), '- targets: [a:1]');
    writeFileSync(join(folder, 'b.yml'), '- targets: [b:1]');
    symlinkSync('a.yml', join(folder, 'link.json'));
    expect(await poll(2)).toEqual({ hosts: ['b'], problems: [] });
    otherNames.pop();
    expect(await poll(2)).toEqual({ hosts: ['a', 'b'], problems: [] });
    otherNames.push(other);
    expect(await poll(2)).toEqual({ hosts: ['b'], problems: [] });
  },
);
