/**
 * Reads a folder of documents, `{family}/{key}.json` or `.yaml`. A file that may be a misnamed document is an
 * error rather than ignored, because `--prune` would delete its document.
 */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { extname, join } from 'node:path';
import { ALL_FAMILIES } from '@ringwatch/config-store';
import {
  describeUnknownFamily,
  EXIT,
  Failure,
  idOf,
  isFamily,
  type Document,
  type DocumentId,
} from '@ringwatch/operator-client';
import { FILE_BYTES_MAX, formatOf, parseDocument } from './document-file.ts';

export interface FileError {
  readonly file: string;
  readonly field?: string;
  readonly detail: string;
}

export interface DocumentFile extends DocumentId {
  readonly file: string;
}

export interface FolderContent {
  /** The families that have a folder, even an empty one. */
  readonly families: readonly string[];
  /** An unreadable file has the value null, so that the routes which refer to it are not reported too. */
  readonly documents: readonly (Document & DocumentFile)[];
  readonly errors: readonly FileError[];
  readonly warnings: readonly string[];
}

/** Hidden files, backups of editors and merge tools, notes, and metadata of operating systems. */
const IGNORED = [
  /^[.#~]|~$/,
  /\.(bak|backup|old|orig|rej|save|sw[a-p]|tmp|md)$/i,
  /^(readme(\.txt)?|thumbs\.db|desktop\.ini|__MACOSX|lost\+found|node_modules)$|:Zone\.Identifier$/i,
];

/** Returns the sorted entries of a folder, except those that are never documents. */
function entriesOf(folder: string): string[] {
  return readdirSync(folder)
    .filter((name) => !IGNORED.some((pattern) => pattern.test(name)))
    .sort();
}

export function isFolder(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
}

/** Splits the entries of a family's folder into document files and other paths. */
export function scanFamily(folder: string, family: string): { files: DocumentFile[]; others: string[] } {
  const [files, others]: [DocumentFile[], string[]] = [[], []];
  for (const name of entriesOf(join(folder, family))) {
    const file = join(folder, family, name);
    if (formatOf(name) === undefined) others.push(file);
    else files.push({ family, key: name.slice(0, -extname(name).length), file });
  }
  return { files, others };
}

/** Returns the message of a {@link Failure} or of a system error. @throws any other error. */
export function describeFileError(error: unknown): string {
  if (error instanceof Failure || (error instanceof Error && 'syscall' in error)) return error.message;
  throw error;
}

/** @throws an error for {@link describeFileError}. */
export function readDocumentFile(file: string): object {
  const stats = statSync(file);
  if (!stats.isFile()) throw new Failure('not a regular file');
  if (stats.size > FILE_BYTES_MAX)
    throw new Failure(`the file has ${stats.size} bytes (limit ${FILE_BYTES_MAX}); shorten the document`);
  return parseDocument(readFileSync(file), formatOf(file));
}

/** Returns one description for each group of documents whose keys differ only in case. */
export function findCaseClashes(documents: readonly DocumentId[]): string[] {
  const groups = new Map<string, string[]>();
  for (const id of documents.map(idOf))
    groups.set(id.toLowerCase(), [...(groups.get(id.toLowerCase()) ?? []), id]);
  return [...groups.values()]
    .filter((ids) => ids.length > 1)
    .map((ids) => `${ids.join(' and ')} differ only in case, so their files collide on macOS and Windows`);
}

/** Reads every document, and collects all errors. @throws {Failure} if the folder has nothing to read. */
export function readFolder(folder: string): FolderContent {
  if (!existsSync(folder))
    throw new Failure(`the folder ${folder} does not exist; "ringwatch config export" creates one`);
  const [families, errors, warnings]: [string[], FileError[], string[]] = [[], [], []];
  const documents = new Map<string, Document & DocumentFile>();
  const attempt = (file: string, work: () => void): void => {
    try {
      work();
    } catch (error) {
      errors.push({ file, detail: describeFileError(error) });
    }
  };
  const addDocument = (found: DocumentFile): void => {
    const twin = documents.get(idOf(found));
    if (twin !== undefined) throw new Failure(`${twin.file} is the same document; delete one of the two`);
    documents.set(idOf(found), { ...found, value: null });
    documents.set(idOf(found), { ...found, value: readDocumentFile(found.file) });
  };
  const addEntry = (name: string, path: string): void => {
    if (isFamily(name)) {
      const { files, others } = scanFamily(folder, name);
      families.push(name);
      for (const found of files) attempt(found.file, () => addDocument(found));
      const detail = 'not a document file; name it KEY.json or KEY.yaml, or move it out of this folder';
      errors.push(...others.map((file) => ({ file, detail })));
    } else if (isFolder(path)) {
      if (entriesOf(path).some((entry) => formatOf(entry) !== undefined))
        throw new Failure(describeUnknownFamily(name));
    } else if (formatOf(name) !== undefined) warnings.push(`ignored ${path}: it is in no family's folder`);
  };
  attempt(folder, () => {
    for (const name of entriesOf(folder))
      attempt(join(folder, name), () => addEntry(name, join(folder, name)));
  });
  if (families.length === 0 && errors.length === 0) {
    const remedy = `expected FAMILY/KEY.json in it, where FAMILY is one of ${ALL_FAMILIES.join(', ')}`;
    throw new Failure(`${folder} has no family folder; ${remedy}`, EXIT.usage);
  }
  const all = [...documents.values()];
  return { families, documents: all, errors, warnings: [...warnings, ...findCaseClashes(all)] };
}
