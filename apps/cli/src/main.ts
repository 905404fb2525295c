import { PROCESS_COMMANDS } from './process-commands.ts';

const [name = '', ...args] = process.argv.slice(2);
const command = PROCESS_COMMANDS.get(name);
if (command === undefined) await (await import('./program.ts')).runProgram();
else await command.run(args, new URL('./', import.meta.url));
