/** Reads a target file once, as an agent would, for `ringwatch check-config`. */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import { toFault } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/text';
import { fileChecksOf } from '../checks/file-checks.ts';
import { TARGETS_MAX } from '../scraper.ts';
import type { Discovery } from '../target.ts';
import { FILE_BYTES_MAX, readContent } from './file-discovery.ts';
import { fileTargetsOf, parseTargetFile } from './target-file.ts';

const DEFAULTS = { hostId: 'localhost', intervalMs: 15_000, timeoutMs: 10_000 };
const HEAD_BYTES = 65_536;
/** A list after any blank lines, comments and document marker, in a text that may be invalid YAML. */
const LIST_START = /^(?:[ \t\r]*(?:---[ \t\r]*)?(?:#[^\n]*)?\n)*[ \t]*(?:-\s|\[)/;

/** Returns undefined if the file is unreadable or holds no list. */
export async function inspectTargetFile(path: string): Promise<Discovery | undefined> {
  const bytes = await readContent(path);
  if (typeof bytes === 'string' && (await isOversizedList(path))) return { targets: [], problems: [bytes] };
  if (!Buffer.isBuffer(bytes) || !isList(bytes, path)) return undefined;
  const readChecks = fileChecksOf({ ...DEFAULTS, verifiesCaFiles: true });
  try {
    const { targets, problems } = await parseTargetFile(path, bytes, fileTargetsOf(DEFAULTS), readChecks);
    const count = new Set(targets.map(({ id }) => id)).size;
    if (count <= TARGETS_MAX) return { targets, problems };
    const excess = `${path} has ${count} targets and checks (limit ${TARGETS_MAX} per agent)`;
    return { targets, problems: [`${excess}; divide them among several agents`, ...problems] };
  } catch (error) {
    return { targets: [], problems: [toFault(error).detail] };
  }
}

async function isOversizedList(path: string): Promise<boolean> {
  const stats = await stat(path).catch(() => undefined);
  if (stats === undefined || stats.size <= FILE_BYTES_MAX) return false;
  const head = await buffer(createReadStream(path, { end: HEAD_BYTES }));
  // The head may end within a character. Only ASCII matters, in UTF-8 or UTF-16.
  return LIST_START.test(Buffer.from(head.filter((byte) => byte > 0 && byte < 0x80)).toString());
}

function isList(bytes: Buffer, path: string): boolean {
  try {
    return LIST_START.test(decodeText(bytes, { source: path }));
  } catch {
    return false;
  }
}
