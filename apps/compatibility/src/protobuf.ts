/** Records `.proto` files and compares them with `buf breaking`. */
import { spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { Break } from './break.ts';

export const PROTO_FOLDER = 'libs/contracts/proto';
const BUF = createRequire(import.meta.url).resolve('@bufbuild/buf/bin/buf');
/**
 * FILE is the strictest category: it protects generated code as well as the wire format. A reserved number
 * may return, because the record of the release that used it checks its type.
 */
const CONFIG = JSON.stringify({
  version: 'v2',
  breaking: { use: ['FILE'], except: ['RESERVED_MESSAGE_NO_DELETE'] },
});
const EXIT_BREAKING = 100;

/** The `.proto` files below `folder` without their comments, by relative path. */
export function recordProtobuf(folder: string): Map<string, string> {
  return new Map(
    globSync('**/*.proto', { cwd: folder }).map((path) => {
      const text = readFileSync(join(folder, path), 'utf8');
      return [path, text.replaceAll(/^ *\/\/.*\n| +\/\/.*/gm, '')];
    }),
  );
}

export function checkProtobuf(recordedFolder: string, currentFolder: string): Break[] {
  const args = ['breaking', currentFolder, '--against', recordedFolder, '--error-format', 'json'];
  const { status, stdout, stderr } = spawnSync(process.execPath, [BUF, ...args, '--config', CONFIG], {
    encoding: 'utf8',
  });
  if (status !== 0 && status !== EXIT_BREAKING)
    throw new Error(`buf breaking exited with ${status}: ${stderr}`);
  const lines = stdout.split('\n').filter((line) => line !== '');
  return lines.map((line) => {
    const { type, message } = JSON.parse(line) as { type: string; message: string };
    const [, field, owner] = /field "(\d+)".*? on message "([\w.]+)"/i.exec(message) ?? [];
    return { item: field === undefined ? message : `${owner} ${field} ${type}`, problem: message };
  });
}
