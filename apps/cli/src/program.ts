/** The command line of `ringwatch`: global flags, commands and the mapping of errors to exit codes. */
import { Fault } from '@ringwatch/kernel';
import { describeBuild, unknownVariableWarnings } from '@ringwatch/service/internal';
import { Command, CommanderError, Option } from 'commander';
import { addAccessCommands } from './access-commands.ts';
import { BrokerApi, Failure, type GlobalFlags } from './broker-api.ts';
import { addCertificateCommands } from './certificate-commands.ts';
import { addClusterCommands } from './cluster-commands.ts';
import type { CommandContext } from './command-context.ts';
import { addConfigCommands } from './config/config-commands.ts';
import { EXIT } from './exit-codes.ts';
import { PROCESS_COMMANDS } from './process-commands.ts';
import { addAlertsCommand } from './query/alerts-command.ts';
import { addQueryCommand } from './query/query-command.ts';
import { addTopCommand } from './query/top-command.ts';
import { addWatchCommand } from './query/watch-command.ts';
import { addRulesCommands } from './rules/rules-commands.ts';
import { addStatusCommands } from './status-commands.ts';
import { addStoreCommands } from './store-commands.ts';
import { escapeWrites } from './terminal.ts';

export function createProgram(): Command {
  const program = new Command('ringwatch')
    .description('Runs ringwatch, and operates a cluster through any of its brokers.')
    .version(describeBuild('ringwatch'), '--version', 'print the version and the commit')
    .addOption(
      new Option('-b, --broker <url>', 'the HTTP address of any broker')
        .default('http://127.0.0.1:7101')
        .env('RINGWATCH_BROKER'),
    )
    .addOption(
      new Option('--certificates <folder>', 'folder of an operator certificate, if brokers use TLS').env(
        'RINGWATCH_CERTIFICATES',
      ),
    )
    .addOption(
      new Option('--token-file <file>', 'file with a token, if brokers require authentication').env(
        'RINGWATCH_TOKEN_FILE',
      ),
    )
    .option('--json', 'print the response as JSON')
    .exitOverride();
  const context: CommandContext = {
    api: () => BrokerApi.of(program.opts<GlobalFlags>()),
    print: (response, text) => {
      const { json = false } = program.opts<{ readonly json?: boolean }>();
      process.stdout.write(json ? `${JSON.stringify(response, undefined, 2)}\n` : text);
    },
  };
  listProcessCommands(program);
  addQueryCommand(program, context);
  addTopCommand(program, context);
  addWatchCommand(program, context);
  addAlertsCommand(program, context);
  addRulesCommands(program, context);
  addConfigCommands(program, context);
  addStatusCommands(program, context);
  addClusterCommands(program, context);
  addStoreCommands(program, context);
  addCertificateCommands(program);
  addAccessCommands(program);
  program
    .command('completion')
    .description('print a bash completion script: source <(ringwatch completion)')
    .action(() => {
      const names = program.commands.map((command) => command.name());
      process.stdout.write(`complete -W '${names.join(' ')}' ringwatch\n`);
    });

  return program;
}

/** These commands parse their own flags, so `main.ts` runs them. They are declared here for the help text. */
function listProcessCommands(program: Command): void {
  for (const [name, { description }] of PROCESS_COMMANDS) {
    program
      .command(name)
      .description(`${description}; see ringwatch ${name} --help`)
      .allowUnknownOption()
      .allowExcessArguments()
      .action(() => {
        throw new Failure(`"${name}" must be the first argument: ringwatch ${name} [flags]`, EXIT.usage);
      });
  }
}

export async function runProgram(): Promise<void> {
  for (const warning of unknownVariableWarnings(process.env)) console.error(`ringwatch: ${warning}`);
  for (const stream of [process.stdout, process.stderr]) escapeWrites(stream);
  try {
    await createProgram().parseAsync();
  } catch (error) {
    // Commander has already printed its error.
    if (error instanceof CommanderError) process.exitCode = error.exitCode === 0 ? 0 : EXIT.usage;
    else if (error instanceof Failure) {
      process.stderr.write(`ringwatch: ${error.message}\n`);
      process.exitCode = error.exitCode;
    } else if (error instanceof Fault) {
      process.stderr.write(`ringwatch: ${error.detail}\n`);
      process.exitCode = error.code === 'invalid_argument' ? EXIT.usage : EXIT.failed;
    } else throw error;
  }
}
