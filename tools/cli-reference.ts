/** Generates the CLI reference from the help texts of `ringwatch`. */
import { readFileSync } from 'node:fs';
import { findSharedOptions, formatSharedOptions, withoutSharedOptions } from './cli-shared-options.ts';
import { importSources } from './import-sources.ts';

const HELP_WIDTH = 110;
const START_USAGE = new URL('../apps/cli/src/launcher/start-usage.txt', import.meta.url);

/** The part of a commander `Command` that the page needs. */
interface Command {
  readonly commands: readonly Command[];
  readonly options: readonly unknown[];
  name(): string;
  configureHelp(): object;
  configureHelp(options: { readonly helpWidth: number }): Command;
  helpInformation(): string;
}

interface Help {
  readonly words: readonly string[];
  readonly text: string;
}

interface Sources {
  readonly createProgram: () => Command;
  readonly PROCESS_COMMANDS: ReadonlyMap<string, unknown>;
}

export async function cliPage(): Promise<string> {
  const entry = `
    export { createProgram } from './apps/cli/src/program.ts';
    export { PROCESS_COMMANDS } from './apps/cli/src/process-commands.ts';
  `;
  const { createProgram, PROCESS_COMMANDS } = (await importSources(entry, ['commander'])) as Sources;
  const program = createProgram();
  const commands = program.commands.filter((command) => !PROCESS_COMMANDS.has(command.name()));
  const startUsage = readFileSync(START_USAGE, 'utf8').replace('COMMAND', 'ringwatch start');
  const helps = commands.flatMap((command) => listHelps(command, ['ringwatch']));
  const shared = findSharedOptions(helps.map(({ text }) => text));
  return [
    INTRODUCTION,
    section(['Shared options'], formatSharedOptions(shared, HELP_WIDTH)),
    section(['ringwatch'], helpOf(program)),
    ...Array.from(PROCESS_COMMANDS.keys(), (name) =>
      section(['ringwatch', name], name === 'start' ? startUsage : `Usage: ringwatch ${name} [flags]\n`),
    ),
    ...helps.map(({ words, text }) => section(words, withoutSharedOptions(text, shared, HELP_WIDTH))),
  ].join('\n');
}

function listHelps(command: Command, parents: readonly string[]): Help[] {
  const words = [...parents, command.name()];
  const children = command.commands.flatMap((child) => listHelps(child, words));
  const isOnlyGroup = children.length > 0 && command.options.length === 0;
  return isOnlyGroup ? children : [{ words, text: withoutPlainUsage(helpOf(command)) }, ...children];
}

/** Omits the examples, `--help`, and the subcommands that other sections have. */
function helpOf(command: Command): string {
  const settings = { ...command.configureHelp(), helpWidth: HELP_WIDTH };
  return command
    .configureHelp(settings)
    .helpInformation()
    .replace(/^ {2}-h, --help .*\n/m, '')
    .replace(/\nOptions:\n(?=\n|$)/, '')
    .replace(/\nCommands:\n(?: .*\n)*/, '')
    .replace('\nGlobal Options:\n', '')
    .replace(/\nExamples:\n[^]*/, '');
}

/** Omits a usage line without arguments, which would repeat the heading. */
function withoutPlainUsage(help: string): string {
  return help.replace(/^Usage: [a-z -]+ \[options\]( \[command\])?\n\n/, '');
}

function section(words: readonly string[], help: string): string {
  return `## ${words.join(' ')}\n\n\`\`\`text\n${help.trimEnd()}\n\`\`\`\n`;
}

const INTRODUCTION = `# CLI

\`node tools/generate.mjs\` generates this page from the output of \`--help\`. Do not edit it.

\`ringwatch help COMMAND\` also prints examples. The [flags reference](flags.md) covers \`broker\`,
\`gateway\`, \`config-sync\` and \`agent\`. See also the [exit codes](../operations/processes.md#exit-codes).
Options that several commands have are described once, under [Shared options](#shared-options).
A command without a usage line takes no arguments. A subcommand also accepts the options of its parents.

With \`--json\`, a command prints one JSON object on standard output. \`watch\` and the server commands always
print JSON lines, \`status --watch\` prints one object per refresh, and \`store export -\` prints only the
reports. Errors, warnings and progress are text on standard error.

Every time range is \`--start\` and \`--end\`. A time is \`now\`, an offset such as \`now-1h30m\` or
\`now+2h\`, Unix seconds, or ISO 8601, which is UTC without an offset. The former flags \`--since\` and
\`--until\` also accept an age such as \`90d\`.

The script of [\`ringwatch completion\`](#ringwatch-completion) needs \`ringwatch\` on the \`PATH\`.
It embeds the commands, so load it again after an upgrade.
`;
