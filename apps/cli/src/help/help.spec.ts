import { tmpdir } from 'node:os';
import { parseStartOptions } from '@ringwatch/launcher';
import type { Command } from 'commander';
import { describe, expect, test } from 'vitest';
import { ringwatch } from '../command-line.suite.ts';
import { createProgram } from '../program.ts';
import { COMMAND_GROUPS } from './command-groups.ts';
import { listCommands, pathOf } from './command-tree.ts';
import { EXAMPLES } from './examples.ts';
import { examplesOf } from './program-help.ts';

const TERMINAL_COLUMNS = 80;
const program = createProgram();
const commands = listCommands(program);
const lines = Object.entries(EXAMPLES).flatMap(([path, examples]) =>
  examples.map(([, line]) => ({ path, line })),
);

/** Returns the arguments that a shell passes to `ringwatch`. */
function splitWords(line: string): string[] {
  const invocation = /^source <\((.*)\)$/.exec(line)?.[1] ?? line.replace(/ > [\w~./]+$/, '');
  const [name, ...words] = invocation.match(/'[^']*'|\S+/g) ?? [];
  expect(name).toBe('ringwatch');
  for (const word of words) expect(word, 'needs quotes').toMatch(/^('[^']*'|[\w=:./-]+|\w+\/\*)$/);
  return words.map((word) => word.replaceAll("'", ''));
}

/** Parses the words, and returns the command whose action would run. */
async function parse(words: readonly string[]): Promise<Command> {
  const stop = new Error('parsed');
  let reached: Command | undefined;
  const parser = createProgram().hook('preAction', (_, command) => {
    reached = command;
    throw stop;
  });
  await expect(parser.parseAsync(words, { from: 'user' })).rejects.toBe(stop);
  return reached as Command;
}

describe('examples', () => {
  test('exist for every command, in examples.ts, and for no other', () => {
    expect(commands.filter((command) => examplesOf(command).length === 0).map(pathOf)).toEqual([]);
    expect(commands.map(pathOf)).toEqual(expect.arrayContaining(Object.keys(EXAMPLES)));
  });

  test.each(lines)('$line reaches its command', async ({ path, line }) => {
    const reached = pathOf(await parse(splitWords(line)));
    expect(path === '' ? path : reached).toBe(path);
  });

  // tools/cli-examples.spec.ts covers the other commands with a parser of their own.
  test.each(lines.filter(({ line }) => line.startsWith('ringwatch start')))('$line is valid', ({ line }) => {
    expect(parseStartOptions(splitWords(line).slice(1), {}, tmpdir())).toHaveProperty('brokers');
  });

  test('end the help of every command', () => {
    for (const command of commands)
      expect(command.helpInformation()).toMatch(/\nExamples:\n {2}# .*\n {2}\w/);
  });
});

describe('the top-level help', () => {
  test('has every command in one group of command-groups.ts', () => {
    const grouped = Object.values(COMMAND_GROUPS).flatMap((summaries) => Object.keys(summaries));
    expect(grouped.toSorted()).toEqual(program.commands.map((command) => command.name()).toSorted());
  });

  test('lists the groups in order, with one line per command', () => {
    const parser = createProgram();
    const help = parser
      .configureHelp({ ...parser.configureHelp(), helpWidth: TERMINAL_COLUMNS })
      .helpInformation();
    expect(help.match(/^.*commands:$/gim)).toEqual(Object.keys(COMMAND_GROUPS));
    for (const command of parser.commands) expect(help).toContain(`  ${command.summary()}\n`);
  });
});

test.each([
  ['help', 'Usage: ringwatch [options]'],
  ['help store backups delete', 'Usage: ringwatch store backups delete'],
  ['help silences delete', 'Usage: ringwatch silence expire|delete'],
  ['help query up', 'Usage: ringwatch query'],
  ['alerts list --help', '--firing'],
])('"%s" prints the help of its command', async (line, text) => {
  expect((await ringwatch(...line.split(' '))).stdout).toContain(text);
});

test.each([
  ['backups list', 'ringwatch store backups\n'],
  ['export', 'ringwatch config export\n  ringwatch store export\n'],
  ['alerts delete HighLoad', 'ringwatch rules disable'],
  ['targets delete node', 'targets file'],
  ['qurey up', 'Did you mean query?'],
])('"%s" is refused with a remedy', async (line, remedy) => {
  const { stderr, error } = await ringwatch(...line.split(' '));
  expect(error).toBeDefined();
  expect(stderr).toContain(remedy);
});

test.each([
  ['alerts list --firing', 'alerts list'],
  ['silences delete 1', 'silence expire'],
  ['access delete grafana', 'access revoke'],
  ['join delete web-1', 'join revoke'],
  ['certs list a', 'certs show'],
])('"%s" runs %s', async (line, path) => {
  expect(pathOf(await parse(line.split(' ')))).toBe(path);
});

test('every time is --time, or a bound of --start and --end, or a former name of one', () => {
  for (const command of commands) {
    const times = command.options.filter(({ flags }) => flags.endsWith('<time>'));
    const current = times.filter(
      ({ long, description }) => long !== '--time' && !description.includes('former'),
    );
    expect(current.map(({ long }) => long)).toEqual(times.length === 0 ? [] : ['--start', '--end']);
  }
});
