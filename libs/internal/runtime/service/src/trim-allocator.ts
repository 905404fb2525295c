/**
 * Returns the allocator's free pages to the operating system. By itself, glibc returns only the end of a
 * heap, so one live buffer pins all free memory below it.
 */

let trim: (() => boolean) | undefined;

/** @returns false if it freed nothing, or if the platform lacks `malloc_trim`, as musl and macOS do. */
export function trimAllocator(): boolean {
  trim ??= bindTrim();
  return trim();
}

function bindTrim(): () => boolean {
  try {
    const definitions = { malloc_trim: { arguments: ['u64'], return: 'i32' } } as const;
    const { malloc_trim: mallocTrim } = loadFfi().dlopen(null, definitions).functions;
    return () => mallocTrim(0n) === 1;
  } catch {
    // `--no-experimental-ffi` and the permission model also end here.
    return () => false;
  }
}

/** The module warns that it is experimental, which is no concern of an operator. */
function loadFfi(): typeof import('node:ffi') {
  const emitWarning = process.emitWarning.bind(process);
  process.emitWarning = () => undefined;
  try {
    return process.getBuiltinModule('node:ffi');
  } finally {
    process.emitWarning = emitWarning;
  }
}
