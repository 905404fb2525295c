/**
 * Names the program of a process whose own name is that of its main thread, as in Node.js.
 * A command line may contain secrets, so the name has only the executable and the path of a script.
 */
import { basename } from 'node:path';

const THREAD_NAME = /^(?:\w+-)?MainThread$/;
const EXECUTABLE = /^[\w.+-]+/;
const SCRIPT = /^(?!-)[\w@./-]+\.[cm]?[jt]s$/;
/** The options of Node.js whose value is another script. */
const PRELOAD_OPTIONS = new Set(['-r', '--require', '--import', '--loader', '--experimental-loader']);
/** Folders that do not distinguish two programs. */
export const COMMON_FOLDERS = new Set(['', '.', '..', 'bin', 'build', 'bundle', 'dist', 'lib', 'out', 'src']);
export const NAME_LENGTH_MAX = 64;

export function isThreadName(name: string): boolean {
  return THREAD_NAME.test(name);
}

/**
 * Returns a name such as `node shop/main.js`, or undefined for an empty command line.
 * @param commandLine the content of `/proc/PID/cmdline`.
 */
export function parseProgramName(commandLine: string): string | undefined {
  const [path = '', ...words] = commandLine.split('\0');
  const [executable] = EXECUTABLE.exec(basename(path.split(' ', 1)[0] ?? '')) ?? [];
  if (executable === undefined) return undefined;
  const first = words.find((word, at) => !word.startsWith('-') && !PRELOAD_OPTIONS.has(words[at - 1] ?? ''));
  if (first === undefined || !SCRIPT.test(first)) return executable.slice(0, NAME_LENGTH_MAX);
  const segments = first.split('/').filter((segment) => !COMMON_FOLDERS.has(segment));
  return `${executable} ${segments.slice(-2).join('/')}`.slice(0, NAME_LENGTH_MAX);
}
