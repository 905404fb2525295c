import { hostname } from 'node:os';
import { expect, test } from 'vitest';
import { describeConfig, parseConfig } from '@ringwatch/service';
import { agentConfig, findLabelProblem, labelsOf } from './config.ts';

const parse = (argv: readonly string[]) => parseConfig({ name: 'agent', schema: agentConfig, argv, env: {} });

test('without a flag it reports this host each second', () => {
  expect(parse([])).toMatchObject({
    kind: 'config',
    config: { hostId: hostname(), intervalMs: 1_000, demo: 0 },
  });
});

test('the machine-dependent default does not leak into the reference', () => {
  expect(describeConfig(agentConfig).find((field) => field.name === 'hostId')?.default).toBe('the host name');
});

test('invalid brokers, labels, host ids and intervals are reported together', () => {
  const argv = ['--brokers', 'nowhere', '--label', '=x', '--host-id', 'a\u0000b', '--interval-ms', '5'];
  const outcome = parse(argv);
  const text = outcome.kind === 'exit' ? outcome.text : '';
  for (const flag of ['--brokers', '--label', '--host-id', '--interval-ms'])
    expect(text).toContain(`✖ ${flag}`);
});

test('configured labels override detected ones, and a value may contain an equals sign', () => {
  expect(labelsOf(['os=plan9', 'k=a=b'], { os: 'linux', arch: 'x64' })).toEqual({
    os: 'plan9',
    arch: 'x64',
    k: 'a=b',
  });
});

test.each([
  { title: 'a name that brokers reserve', given: ['__proto__=x'] },
  { title: 'a control character', given: ['rack=\u0085'] },
  { title: 'more than 256 bytes', given: [`rack=${'😀'.repeat(64)}`] },
  { title: 'half a character', given: ['rack=\ud800'] },
  { title: 'no value', given: ['rack='] },
  { title: 'no name', given: ['=r7'] },
  { title: 'a name twice', given: ['rack=r7', 'rack=r8'] },
])('a label that brokers would refuse prevents startup: $title', ({ given }) => {
  const outcome = parse(given.flatMap((label) => ['--label', label]));
  expect(outcome.kind === 'exit' ? outcome.text : '').toContain('✖ --label');
  expect(findLabelProblem(given)).toBeDefined();
});
