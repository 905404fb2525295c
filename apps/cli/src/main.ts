import { trustMachineCas } from '@ringwatch/tls';
import { appendExamples, PROCESS_COMMANDS } from './process-commands.ts';

trustMachineCas();
const words = process.argv.slice(2);
// A process prints its own help.
const isProcessHelp = words[0] === 'help' && PROCESS_COMMANDS.has(words[1] ?? '');
const [name = '', ...args] = isProcessHelp ? [...words.slice(1, 2), '--help'] : words;
const command = PROCESS_COMMANDS.get(name);
if (command === undefined) await (await import('./program.ts')).runProgram();
else {
  if (args.includes('--help') || args.includes('-h')) await appendExamples(name);
  await command.run(args, new URL('./', import.meta.url));
}
