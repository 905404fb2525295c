/** Reads a target file once, as an agent would, for `ringwatch check-config`. */
import { toFault } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/text';
import { fileChecksOf } from '../checks/file-checks.ts';
import type { Discovery } from '../target.ts';
import { readContent } from './file-discovery.ts';
import { fileTargetsOf, parseTargetFile } from './target-file.ts';

const DEFAULTS = { hostId: 'localhost', intervalMs: 15_000, timeoutMs: 10_000 };
/** A list after any blank lines, comments and document marker, in a text that may be invalid YAML. */
const LIST_START = /^(?:[ \t\r]*(?:---[ \t\r]*)?(?:#[^\n]*)?\n)*[ \t]*(?:-\s|\[)/;

/** Returns undefined if the file is unreadable or holds no list. */
export async function inspectTargetFile(path: string): Promise<Discovery | undefined> {
  const bytes = await readContent(path);
  if (!Buffer.isBuffer(bytes) || !isList(bytes, path)) return undefined;
  const readChecks = fileChecksOf({ ...DEFAULTS, verifiesCaFiles: true });
  return parseTargetFile(path, bytes, fileTargetsOf(DEFAULTS), readChecks).catch((error: unknown) => ({
    targets: [],
    problems: [toFault(error).detail],
  }));
}

function isList(bytes: Buffer, path: string): boolean {
  try {
    return LIST_START.test(decodeText(bytes, { source: path }));
  } catch {
    return false;
  }
}
