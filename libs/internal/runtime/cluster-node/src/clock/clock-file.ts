/** Stores the guarded clock in a broker's data directory (docs/internals/formats/clock.md). */
import { existsSync } from 'node:fs';
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { isPlausibleDate, type Logger, type SavedClock } from '@ringwatch/kernel';
import { replaceFile } from '@ringwatch/kernel/system';
import { z } from 'zod';

const FILE = 'clock.json';
const VERSION = 1;
/** A running broker writes to these folders all the time, and a starting one has not opened them yet. */
const DATA_FOLDERS = ['raft', 'store'];

const fileSchema = z.object({
  version: z.literal(VERSION),
  wallMs: z.number(),
  runningMs: z.number().optional(),
  allowanceMs: z.number().optional(),
  jumps: z.array(z.object({ byMs: z.number().positive(), toMs: z.number(), dueMs: z.number() })).optional(),
  futureFromMs: z.number().optional(),
});

export function hasClockFile(dataDir: string): boolean {
  return existsSync(join(dataDir, FILE));
}

export function writeClockFile(dataDir: string, saved: SavedClock): Promise<void> {
  return replaceFile(join(dataDir, FILE), `${JSON.stringify({ version: VERSION, ...saved })}\n`);
}

/** Without a usable file, the data files supply the time. Returns undefined for a directory without data. */
export async function readClockFile(dataDir: string, logger: Logger): Promise<SavedClock | undefined> {
  if (!hasClockFile(dataDir)) return (await listWriteTimes(dataDir)).at(-1);
  const path = join(dataDir, FILE);
  try {
    return fileSchema.parse(JSON.parse(await readFile(path, 'utf8')));
  } catch (error) {
    logger.warn({ path, error: String(error) }, 'cannot read the saved time; using the oldest data file');
    // The file may have recorded a hold, during which the newer files were written.
    return (await listWriteTimes(dataDir)).at(0);
  }
}

/** Returns the modification times of the data files, ascending. */
async function listWriteTimes(dataDir: string): Promise<SavedClock[]> {
  const times: SavedClock[] = [];
  for (const name of DATA_FOLDERS) await addWriteTimes(join(dataDir, name), times);
  return times.sort((a, b) => a.wallMs - b.wallMs);
}

/** Skips unreadable entries, such as `lost+found` on a disk of its own. */
async function addWriteTimes(folder: string, times: SavedClock[]): Promise<void> {
  for (const entry of await readdir(folder, { withFileTypes: true }).catch(() => [])) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) await addWriteTimes(path, times);
    // A reader of the database also writes its lock file.
    if (!entry.isFile() || entry.name === 'lock.mdb') continue;
    const { mtimeMs } = await stat(path);
    if (isPlausibleDate(mtimeMs)) times.push({ wallMs: mtimeMs });
  }
}
