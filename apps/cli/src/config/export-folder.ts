/**
 * `ringwatch config export`. Afterwards the folder describes exactly the stored documents. A file is deleted
 * without `--force` only if it looks like an earlier export, so drafts and commented YAML are never lost.
 * The cluster may be the wrong one, or may have lost its documents, so each replaced file is copied first.
 */
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { ALL_FAMILIES, familySchema, type Family } from '@ringwatch/config-store';
import { normalizeDocument } from '@ringwatch/config-store/internal';
import { Fault } from '@ringwatch/kernel';
import { asLines, Failure, idOf, plural, type ConfigApi, type Document } from '@ringwatch/operator-client';
import type { CommandContext } from '../command-context.ts';
import { formatDocument } from './document-file.ts';
import {
  describeFileError,
  findCaseClashes,
  isFolder,
  readDocumentFile,
  scanFamily,
  type DocumentFile,
} from './document-folder.ts';
import { describeMissing, listFamilies } from './list-families.ts';

/** `config apply` ignores this subfolder, because it is hidden. */
const PREVIOUS = '.previous';

export interface ExportFlags {
  readonly access?: boolean;
  readonly dryRun?: boolean;
  readonly force?: boolean;
}

export interface ExportResult {
  readonly written: readonly string[];
  readonly removed: readonly string[];
  readonly unchanged: number;
  readonly warnings: readonly string[];
}

export async function exportFolder(
  api: ConfigApi,
  folder: string,
  flags: ExportFlags,
  print: CommandContext['print'],
): Promise<void> {
  const { dryRun = false } = flags;
  const wanted = ALL_FAMILIES.filter((family) => family !== 'access' || flags.access === true);
  const listings = await listFamilies(api, wanted);
  const { families, documents, missing = [], unreadable, warnings: denied } = listings;
  const losses = describeMissing(listings);
  const { fault, held } = (await api.status()).authority;
  const gaps = [
    ...(fault === null ? [] : [`the source of truth is unavailable: ${fault}`]),
    ...held.map((family) => `the family ${family} is held`),
    ...unreadable,
  ];
  if (gaps.length > 0 && flags.force !== true) {
    const causes = [...gaps, ...losses].join('; ');
    throw new Failure(`nothing was exported: ${causes}; --force exports the readable documents`);
  }
  const result = writeFolder(folder, families, [...documents, ...missing], flags);
  const warnings = [...gaps, ...losses, ...denied, ...result.warnings];
  const counts = `${result.written.length} written, ${result.unchanged} unchanged`;
  const lines = [
    ...(dryRun ? result.written.map((file) => `write ${file}`) : []),
    ...result.removed.map((file) => `remove ${file}`),
    ...warnings.map((warning) => `warning: ${warning}`),
    `${counts}, ${result.removed.length} removed${dryRun ? '; dry run: nothing was written' : ''}`,
  ];
  print({ dryRun, ...result, warnings }, asLines(lines));
  if (!dryRun && result.removed.length > 0)
    process.stderr.write(asLines([`the removed files are kept in ${join(folder, PREVIOUS)}`]));
}

/** Makes the folders of `families` hold `documents`. @throws {Failure} before any write for a conflict. */
export function writeFolder(
  folder: string,
  families: readonly Family[],
  documents: readonly Document[],
  flags: ExportFlags,
): ExportResult {
  try {
    const { pending, removed } = planExport(folder, families, documents, flags.force === true);
    const warnings = findCaseClashes(documents);
    const written = pending.map((document) => fileOf(folder, document));
    const result = { written, removed, unchanged: documents.length - written.length, warnings };
    if (flags.dryRun === true) return result;
    mkdirSync(folder, { recursive: true });
    if (warnings.length > 0 && ignoresCase(folder))
      throw new Failure(`${warnings.join('; ')}; rename a document, or use a case-sensitive file system`);
    for (const file of [...removed, ...written]) keepPrevious(folder, file);
    // Removal is first, because a stale name may differ from a new one only in case.
    for (const file of removed) rmSync(file);
    for (const document of pending) writeDocument(folder, document);
    for (const path of new Set(removed.map((file) => join(file, '..'))))
      if (readdirSync(path).length === 0) rmdirSync(path);
    return result;
  } catch (error) {
    throw new Failure(`cannot export to ${folder}: ${describeFileError(error)}`);
  }
}

function planExport(
  folder: string,
  families: readonly Family[],
  documents: readonly Document[],
  isForced: boolean,
): { pending: Document[]; removed: string[] } {
  const pending = new Map(documents.map((document) => [idOf(document), document]));
  const [removed, conflicts]: [string[], string[]] = [[], []];
  for (const family of families.filter((name) => isFolder(join(folder, name)))) {
    const { files } = scanFamily(folder, family);
    const exported = new Set(files.filter((found) => found.file === fileOf(folder, found)).map(idOf));
    for (const found of files) {
      const [id, document] = [idOf(found), pending.get(idOf(found))];
      const isExportName = found.file === fileOf(folder, found);
      if (document !== undefined && isExportName) {
        if (readFileSync(found.file, 'utf8') === formatDocument(document.value)) pending.delete(id);
      } else if (document !== undefined && !exported.has(id) && holdsValue(found, family, document.value)) {
        pending.delete(id);
      } else if (isForced || (isExportName && isEarlierExport(found, family))) removed.push(found.file);
      else conflicts.push(found.file);
    }
  }
  if (conflicts.length === 0) return { pending: [...pending.values()], removed };
  const cause = `it would delete ${plural(conflicts.length, 'file')} that no export wrote`;
  throw new Failure(`${cause}: ${conflicts.join(', ')}; apply or move them first, or pass --force`);
}

function tryRead({ file }: DocumentFile): object | undefined {
  try {
    return readDocumentFile(file);
  } catch (error) {
    if (error instanceof Failure) return undefined;
    throw error;
  }
}

function holdsValue(found: DocumentFile, family: Family, value: unknown): boolean {
  const written = tryRead(found) ?? null;
  if (formatDocument(written) === formatDocument(value)) return true;
  try {
    return formatDocument(normalizeDocument(family, found.key, written)) === formatDocument(value);
  } catch (error) {
    if (error instanceof Fault) return false;
    throw error;
  }
}

/** Git may have converted the line endings. */
function isEarlierExport(found: DocumentFile, family: Family): boolean {
  const value = tryRead(found);
  if (!familySchema(family).safeParse(value).success) return false;
  return readFileSync(found.file, 'utf8').replaceAll('\r\n', '\n') === formatDocument(value);
}

function fileOf(folder: string, { family, key }: Omit<Document, 'value'>): string {
  return join(folder, family, `${key}.json`);
}

/** Keeps one earlier version per file, so a repeated export does not displace the copy of a removed file. */
function keepPrevious(folder: string, file: string): void {
  if (!existsSync(file)) return;
  const copy = join(folder, PREVIOUS, relative(folder, file));
  mkdirSync(dirname(copy), { recursive: true, mode: 0o700 });
  writeFileSync(join(folder, PREVIOUS, '.gitignore'), '*\n');
  // The earlier copy may be read-only.
  rmSync(copy, { force: true });
  copyFileSync(file, copy);
}

/** Replaces the file atomically. Only the owner may read it, because it can hold token hashes. */
function writeDocument(folder: string, document: Document): void {
  const temporary = join(folder, document.family, `.export-${process.pid}.tmp`);
  mkdirSync(join(folder, document.family), { recursive: true });
  writeFileSync(temporary, formatDocument(document.value), { mode: 0o600 });
  renameSync(temporary, fileOf(folder, document));
}

function ignoresCase(folder: string): boolean {
  const probe = `.case-${process.pid}.tmp`;
  writeFileSync(join(folder, probe), '');
  const isFound = existsSync(join(folder, probe.toUpperCase()));
  rmSync(join(folder, probe));
  return isFound;
}
