/**
 * Names a program, such as `python3 invoice_export.py`. A command line may contain secrets, so the only
 * argument that enters a name is the script, module or class that an interpreter runs.
 */
import { basename } from 'node:path';
import { INTERPRETERS, type Interpreter } from './interpreters.ts';
import { COMMON_FOLDERS, isThreadName, NAME_LENGTH_MAX } from './program-name.ts';

/** The kernel truncates a process name to this length. */
const PROCESS_NAME_LENGTH = 15;
const EXECUTABLE = /^[\w.+-]+$/;
/** Excludes options, URLs, assignments, and the descriptors through which a shell passes inline code. */
const PATH = /^(?![-+]|\/dev\/(fd|std)|\/proc\/)[\p{L}\p{M}\p{N} _@.+~$()/-]+$/u;
const MODULE = /^[\p{L}_][\p{L}\p{N}_.$/]*$/u;
/** File names that many programs share. The name then includes the folder. */
const COMMON_FILE = /^(__main__|app|cli|index|main|manage|run|server|start|worker)(\.\w+)?$/;

/**
 * @param processName the name in `/proc/PID/stat`.
 * @param commandLine the content of `/proc/PID/cmdline`, which may be truncated.
 */
export function nameProgram(processName: string, commandLine: string): string {
  const [path = '', ...rest] = commandLine.split('\0');
  const executable = basename(path);
  // A process that sets its title replaces its command line, and often its name, with arbitrary text.
  const isTitle = path === '' || (path.includes(' ') && path.startsWith(processName));
  if (isTitle) return /^[^\s:=]+/.exec(processName)?.[0] ?? '?';
  const interpreter = INTERPRETERS.find((each) => each.executable.test(executable));
  if (interpreter === undefined) return nameExecutable(processName, executable);
  // The text after the last terminator is empty, or a truncated word.
  const script = findScript(interpreter, rest.slice(0, -1));
  const name = script === undefined ? executable : `${executable} ${script}`;
  return Array.from(name).slice(0, NAME_LENGTH_MAX).join('');
}

function nameExecutable(processName: string, executable: string): string {
  const isTruncated = processName.length === PROCESS_NAME_LENGTH && executable.startsWith(processName);
  const isBetter = (isTruncated || isThreadName(processName)) && EXECUTABLE.test(executable);
  return isBetter ? executable.slice(0, NAME_LENGTH_MAX) : processName;
}

function findScript(interpreter: Interpreter, words: readonly string[]): string | undefined {
  const { flag, option, module, subcommand, script } = interpreter;
  for (let at = 0; at < words.length; at++) {
    const word = words[at] ?? '';
    const moduleOption = module?.exec(word) ?? undefined;
    if (moduleOption !== undefined) return nameModule(moduleOption[1] || (words[at + 1] ?? ''));
    if (option.test(word)) at++;
    else if (flag.test(word) || (subcommand?.test(word) ?? false)) continue;
    else return (script?.test(word) ?? true) ? nameScript(word) : undefined;
  }
  return undefined;
}

function nameModule(module: string): string | undefined {
  return MODULE.test(module) ? `-m ${basename(module)}` : undefined;
}

function nameScript(path: string): string | undefined {
  if (!PATH.test(path)) return undefined;
  const folders = path.split('/');
  const file = folders.pop() ?? '';
  const folder = folders.findLast((name) => !COMMON_FOLDERS.has(name));
  if (file === '' || file === '.') return folder;
  return folder !== undefined && COMMON_FILE.test(file) ? `${folder}/${file}` : file;
}
