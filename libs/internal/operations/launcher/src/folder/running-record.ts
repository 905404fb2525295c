/** The file from which the CLI learns the addresses and the credentials of a folder's running system. */
import { readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { identifyProcess, isProcessAlive, replaceFile } from '@ringwatch/kernel/system';

const FILE = 'running.json';
const FORMAT = 1;
const WRITABLE_BY_OTHERS = 0o022;

/** All paths are absolute. */
export interface RunningRecord {
  readonly brokers: readonly string[];
  readonly gateway: string;
  readonly configSync: string;
  /** The values of the CLI's flags with these names, if it needs them. */
  readonly credentials?: { readonly certificates?: string; readonly tokenFile: string } | undefined;
  readonly accessFile?: string | undefined;
  readonly receiversFile: string;
  readonly prometheusConfig?: string | undefined;
  readonly skipsUnsupportedJobs: boolean;
  /** The identity of the agent's process. */
  readonly agent: string;
}

/** The file disappears when this process exits. */
export async function writeRunningRecord(data: string, record: RunningRecord): Promise<void> {
  const path = join(data, FILE);
  const launcher = identifyProcess(process.pid);
  const folder = identifyFolder(data);
  await replaceFile(path, `${JSON.stringify({ format: FORMAT, launcher, folder, ...record })}\n`);
  process.once('exit', () => rmSync(path, { force: true }));
}

/** Returns undefined unless a system runs on this very folder. Check {@link findDistrust} first. */
export function readRunningRecord(data: string): RunningRecord | undefined {
  try {
    const text = readFileSync(join(data, FILE), 'utf8');
    const record = JSON.parse(text) as RunningRecord & { format: unknown; launcher: string; folder?: string };
    // A copy of the folder has the record of the original. An earlier launcher has recorded no folder.
    const isCopy = record.folder !== undefined && record.folder !== identifyFolder(data);
    return record.format === FORMAT && !isCopy && isProcessAlive(record.launcher) ? record : undefined;
  } catch {
    return undefined;
  }
}

/** The device and the inode are the same on every path to a folder, and differ for a copy. */
function identifyFolder(path: string): string {
  const { dev, ino } = statSync(path, { bigint: true });
  return `${dev} ${ino}`;
}

/** Returns why the record could come from another user, who would then choose where commands are sent. */
export function findDistrust(data: string, uid = process.geteuid?.()): string | undefined {
  for (const path of [data, join(data, FILE)]) {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats === undefined) return undefined;
    if (stats.uid !== uid) return `${path} belongs to the user ${stats.uid}; run the command as that user`;
    if ((stats.mode & WRITABLE_BY_OTHERS) !== 0) return `other users can write ${path}; run chmod go-w on it`;
  }
  return undefined;
}
