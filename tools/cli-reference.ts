/** Generates the CLI reference from the help texts of `ringwatch`. */
import { readFileSync } from 'node:fs';
import { importSources } from './import-sources.ts';

const HELP_WIDTH = 110;
const START_USAGE = new URL('../apps/cli/src/launcher/start-usage.txt', import.meta.url);

/** The part of a commander `Command` that the page needs. */
interface Command {
  readonly commands: readonly Command[];
  readonly options: readonly unknown[];
  name(): string;
  configureHelp(options: { readonly helpWidth: number }): Command;
  helpInformation(): string;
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
  return [
    INTRODUCTION,
    section(['ringwatch'], helpOf(program)),
    section(['ringwatch', 'start'], readFileSync(START_USAGE, 'utf8').replace('COMMAND', 'ringwatch start')),
    ...commands.flatMap((command) => sectionsOf(command, ['ringwatch'])),
  ].join('\n');
}

function sectionsOf(command: Command, parents: readonly string[]): string[] {
  const words = [...parents, command.name()];
  const children = command.commands.flatMap((child) => sectionsOf(child, words));
  const isOnlyGroup = children.length > 0 && command.options.length === 0;
  return isOnlyGroup ? children : [section(words, helpOf(command)), ...children];
}

/** Omits `--help`, which every command has. */
function helpOf(command: Command): string {
  const help = command.configureHelp({ helpWidth: HELP_WIDTH }).helpInformation();
  return help.replace(/^ {2}-h, --help .*\n/m, '').replace(/\nOptions:\n$/, '');
}

function section(words: readonly string[], help: string): string {
  return `## ${words.join(' ')}\n\n\`\`\`text\n${help.trimEnd()}\n\`\`\`\n`;
}

const INTRODUCTION = `# CLI

\`node tools/generate.mjs\` generates this page from the output of \`--help\`. Do not edit it.

Run the command as \`npx ringwatch\` in a clone, or in the directory where you
[installed](../operations/install.md) the package. The flags of the server commands and the agent are in the
[flags reference](flags.md). See also the [exit codes](../operations/processes.md#exit-codes).

With \`--json\`, a command prints one JSON object on standard output. \`watch\` and the server commands always
print JSON lines, \`status --watch\` prints one object per refresh, and \`store export -\` prints only the
reports. Errors, warnings and progress are text on standard error. On a terminal, a command that runs for
more than a second shows its progress on one line.
`;
