/** The command line of `ringwatch`: global flags, commands and the mapping of errors to exit codes. */
import { Fault } from '@ringwatch/kernel';
import {
  BrokerApi,
  escapeWrites,
  EXIT,
  Failure,
  pauseProgress,
  startProgress,
  type GlobalFlags,
} from '@ringwatch/operator-client';
import { BUILD, describeBuild, unknownVariableWarnings } from '@ringwatch/service';
import { CommanderError, Option, type Command } from 'commander';
import { addAccessCommands } from './access-commands.ts';
import { LOCAL_BROKERS, prependBrokers } from './broker-flag.ts';
import { addCertificateCommands } from './certificate-commands.ts';
import { addCheckConfigCommand } from './check-config-command.ts';
import { addClockCommands } from './clock-commands.ts';
import { addClusterCommands } from './cluster-commands.ts';
import type { CommandContext } from './command-context.ts';
import { addCompletionCommand } from './completion/completion-command.ts';
import { addConfigCommands } from './config/config-commands.ts';
import { addDashboardsCommands } from './dashboards/dashboards-commands.ts';
import { addDeployCommand } from './deploy-command.ts';
import { addHelp } from './help/program-help.ts';
import { addUsageRemedies } from './help/usage-remedies.ts';
import { addHostsCommands } from './hosts/hosts-commands.ts';
import { addSeriesCommands } from './query/series-commands.ts';
import { addImportCommand } from './import/import-command.ts';
import { addJoinCommands } from './join-commands.ts';
import { ListAwareCommand } from './list-aware-command.ts';
import { addHaPairsCommands } from './ha-pairs-commands.ts';
import { useLocalSystem } from './local-system.ts';
import { addLossesCommands } from './losses-commands.ts';
import { PROCESS_COMMANDS } from './process-commands.ts';
import { addAlertsCommand } from './query/alerts-command.ts';
import { addChangesCommand } from './query/changes-command.ts';
import { addQueryCommand } from './query/query-command.ts';
import { addSilenceCommands } from './query/silence-commands.ts';
import { addTargetsCommand } from './query/targets-command.ts';
import { addTopCommand } from './query/top-command.ts';
import { addWatchCommand } from './query/watch-command.ts';
import { addRulesCommands } from './rules/rules-commands.ts';
import { addServerCommands, FOLDER_COMMANDS } from './server-commands.ts';
import { readSkipVariable } from './skip-variable.ts';
import { addStatusCommands } from './status-commands.ts';
import { addStoreCommands } from './store-commands.ts';
import { announceSystem } from './system-notice.ts';
import { addRetentionCommands } from './retention-commands.ts';

export function createProgram(): Command {
  const program = new ListAwareCommand('ringwatch')
    .description('Runs ringwatch, and operates a cluster through any of its brokers.')
    .version(describeBuild('ringwatch'), '--version', 'print the version and the commit')
    .addOption(
      new Option(
        '-b, --broker <url>',
        'HTTP addresses of brokers, separated by commas; the first that can serve is used',
      )
        .default(LOCAL_BROKERS, 'the brokers of "ringwatch start"')
        .argParser(prependBrokers)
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
    .option('--data <folder>', 'data folder of the "ringwatch start" to use; default: the nearest .ringwatch')
    .option('--json', 'print the response as JSON')
    .exitOverride();
  let api: BrokerApi | undefined;
  const context: CommandContext = {
    api: () => (api ??= BrokerApi.of(program.opts<GlobalFlags>())),
    print: (response, text) => {
      const { json = false } = program.opts<{ readonly json?: boolean }>();
      process.stdout.write(json ? `${JSON.stringify(response, undefined, 2)}\n` : text);
    },
  };
  listProcessCommands(program);
  addQueryCommand(program, context);
  addTopCommand(program, context);
  addChangesCommand(program, context);
  addWatchCommand(program, context);
  addHostsCommands(program, context);
  addSeriesCommands(program, context);
  addAlertsCommand(program, context);
  addSilenceCommands(program, context);
  addRulesCommands(program, context);
  addDashboardsCommands(program, context);
  addTargetsCommand(program, context);
  addCheckConfigCommand(program, context, readSkipVariable(process.env));
  addImportCommand(program, context);
  addConfigCommands(program, context);
  addStatusCommands(program, context);
  addLossesCommands(program, context);
  addClockCommands(program, context);
  addRetentionCommands(program, context);
  addHaPairsCommands(program, context);
  addClusterCommands(program, context);
  addStoreCommands(program, context);
  addJoinCommands(program, context);
  addDeployCommand(program, context);
  addCertificateCommands(program, context);
  addAccessCommands(program, context);
  addServerCommands(program, context);
  program
    .command('version')
    .description('print the version and the commit')
    .action(() => context.print(BUILD, `${describeBuild('ringwatch')}\n`));
  addCompletionCommand(program, context);
  addHelp(program);
  addUsageRemedies(program);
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

function startCommandProgress(program: Command, command: Command): void {
  // The progress line would overwrite input that the user types.
  if (command.args.includes('-') && process.stdin.isTTY && command.name() !== 'export') return;
  const group = command.parent === program ? '' : `${command.parent?.name()} `;
  startProgress(group + command.name());
}

/** Chooses the system of a command, before its action runs. */
export function prepareCommand(program: Command, command: Command, cwd = process.cwd()): void {
  if (FOLDER_COMMANDS.includes(command.name())) return;
  useLocalSystem(program, command, cwd);
  announceSystem(program, command);
}

export async function runProgram(): Promise<void> {
  for (const warning of unknownVariableWarnings(process.env)) console.error(`ringwatch: ${warning}`);
  for (const stream of [process.stdout, process.stderr]) escapeWrites(stream);
  try {
    const program = createProgram().hook('preAction', prepareCommand).hook('preAction', startCommandProgress);
    await program.parseAsync().finally(pauseProgress);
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
