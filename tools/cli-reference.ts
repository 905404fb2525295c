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
  readonly EXAMPLES: Readonly<Record<string, unknown>>;
  readonly formatExamples: (examples: unknown) => string;
}

export async function cliPage(): Promise<string> {
  const entry = `
    export { createProgram } from './apps/cli/src/program.ts';
    export { PROCESS_COMMANDS } from './apps/cli/src/process-commands.ts';
    export { EXAMPLES } from './apps/cli/src/help/examples.ts';
    export { formatExamples } from './apps/cli/src/help/format-examples.ts';
  `;
  const sources = (await importSources(entry, ['commander'])) as Sources;
  const { createProgram, PROCESS_COMMANDS, EXAMPLES, formatExamples } = sources;
  const program = createProgram();
  const commands = program.commands.filter((command) => !PROCESS_COMMANDS.has(command.name()));
  const startUsage = readFileSync(START_USAGE, 'utf8').replace('COMMAND', 'ringwatch start');
  const processes = [...PROCESS_COMMANDS.keys()].map((name) => {
    const usage = name === 'start' ? startUsage : `Usage: ringwatch ${name} [flags]\n`;
    return section(['ringwatch', name], usage + formatExamples(EXAMPLES[name]));
  });
  const helps = commands.flatMap((command) => listHelps(command, ['ringwatch']));
  const shared = findSharedOptions(helps.map(({ text }) => text));
  return [
    INTRODUCTION,
    section(['Shared options'], formatSharedOptions(shared, HELP_WIDTH)),
    section(['ringwatch'], helpOf(program)),
    ...processes,
    ...helps.map(({ words, text }) => section(words, withoutSharedOptions(text, shared, HELP_WIDTH))),
  ].join('\n');
}

function listHelps(command: Command, parents: readonly string[]): Help[] {
  const words = [...parents, command.name()];
  const children = command.commands.flatMap((child) => listHelps(child, words));
  const isOnlyGroup = children.length > 0 && command.options.length === 0;
  return isOnlyGroup ? children : [{ words, text: withoutPlainUsage(helpOf(command)) }, ...children];
}

/** Omits `--help`, which every command has. */
function helpOf(command: Command): string {
  const help = command.configureHelp({ ...command.configureHelp(), helpWidth: HELP_WIDTH }).helpInformation();
  return help.replace(/^ {2}-h, --help .*\n/m, '').replace(/\nOptions:\n(?=\n|$)/, '');
}

/** Omits a usage line without arguments, which would repeat the heading. */
function withoutPlainUsage(help: string): string {
  return help.replace(/^Usage: [a-z -]+ \[options\]\n\n/, '');
}

function section(words: readonly string[], help: string): string {
  return `## ${words.join(' ')}\n\n\`\`\`text\n${help.trimEnd()}\n\`\`\`\n`;
}

const INTRODUCTION = `# CLI

\`node tools/generate.mjs\` generates this page from the output of \`--help\`. Do not edit it.

Run the command as \`npx ringwatch\` in a clone, or in the directory where you
[installed](../operations/install.md) the package. The flags of the server commands and the agent are in the
[flags reference](flags.md). See also the [exit codes](../operations/processes.md#exit-codes).
Options that several commands have are described once, under [Shared options](#shared-options).
A command without a usage line takes no arguments.

With \`--json\`, a command prints one JSON object on standard output. \`watch\` and the server commands always
print JSON lines, \`status --watch\` prints one object per refresh, and \`store export -\` prints only the
reports. Errors, warnings and progress are text on standard error. On a terminal, a command that runs for
more than a second shows its progress on one line.

Every time range is \`--start\` and \`--end\`. A time is \`now\`, an offset such as \`now-1h30m\` or
\`now+2h\`, Unix seconds, or ISO 8601, which is UTC without an offset. The former flags \`--since\` and
\`--until\` also accept an age such as \`90d\`.

[\`ringwatch completion\`](#ringwatch-completion) completes commands, flags and their values. The script
needs \`ringwatch\` on the \`PATH\`. It embeds the commands, so load it again after an upgrade.
`;
