/** Finds and converts the files of `ringwatch dashboards import`. */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { extname, join, resolve } from 'node:path';
import { buffer } from 'node:stream/consumers';
import {
  FILE_BYTES_MAX,
  mayHoldDashboards,
  readDashboardFile,
  type DashboardFile,
} from '@ringwatch/dashboards';
import { Fault } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/text';
import { Failure } from '@ringwatch/operator-client';
import { globFiles } from '../glob-files.ts';

const FILES_MAX = 10_000;

/** A file that is named twice is listed once. A missing file is listed, so that reading it fails. */
export async function findDashboardFiles(args: readonly string[]): Promise<string[]> {
  const files = new Map<string, string>();
  for (const arg of args) {
    const kind = await stat(arg).catch(() => undefined);
    const found = kind?.isDirectory() === true ? await findInFolder(arg) : [arg];
    for (const file of found) files.set(resolve(file), file);
  }
  if (files.size <= FILES_MAX) return [...files.values()];
  throw new Failure(`cannot import ${files.size} files: the limit is ${FILES_MAX}; name fewer folders`);
}

/** @throws a `Fault` for the content, or an error of the file system. */
export async function convertFile(file: string): Promise<DashboardFile> {
  const bytes = await readStart(file, FILE_BYTES_MAX + 1);
  if (bytes.length <= FILE_BYTES_MAX) return readDashboardFile(bytes, file);
  throw new Failure(`the file exceeds the limit of ${FILE_BYTES_MAX} bytes; split the dashboard`);
}

async function findInFolder(folder: string): Promise<string[]> {
  const names = await globFiles('**/*', folder, 'node_modules');
  const files: string[] = [];
  for (const name of names) {
    const file = join(folder, name);
    if ((await isJsonFile(file)) || (await isManifest(file))) files.push(file);
  }
  if (files.length > 0) return files;
  throw new Failure(
    `found no JSON file and no ConfigMap of dashboards in ${folder}; check the path, or name the files`,
  );
}

/** Mixins generate dashboards without an extension. The first character tells them from a LICENSE. */
async function isJsonFile(file: string): Promise<boolean> {
  const extension = extname(file).toLowerCase();
  if (extension !== '') return extension === '.json';
  // A file that is not text is skipped. An unreadable file is included, so that the import reports it.
  return readText(file).then(
    (text) => text.trimStart().startsWith('{'),
    (error: unknown) => !(error instanceof Fault),
  );
}

/** A file that cannot be read or decoded is included, so that the import reports it. */
async function isManifest(file: string): Promise<boolean> {
  if (!/\.ya?ml$/i.test(file)) return false;
  return readText(file).then(mayHoldDashboards, () => true);
}

async function readText(file: string): Promise<string> {
  return decodeText(await readStart(file, FILE_BYTES_MAX), { source: file });
}

function readStart(file: string, bytesMax: number): Promise<Buffer> {
  return buffer(createReadStream(file, { end: bytesMax - 1 }));
}
