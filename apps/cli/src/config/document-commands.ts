/** The `ringwatch config` commands that read and write single documents. */
import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { ALL_FAMILIES, parseVersion } from '@ringwatch/config-store';
import {
  asLines,
  describeUnknownFamily,
  EXIT,
  Failure,
  idOf,
  isFamily,
  type ConfigApi,
  type DocumentId,
  type HistoryRecord,
  type WriteFlags,
  type WriteResponse,
} from '@ringwatch/operator-client';
import type { CommandContext } from '../command-context.ts';
import { printWarnings } from '../confirm.ts';
import { listChanges } from './change-lines.ts';
import { table } from '../cluster-view.ts';
import { diffLines, formatTime, type Outcome } from './config-output.ts';
import { implicitDocument, readInherited } from './document-defaults.ts';
import type { CurrentDocument } from './effective-document.ts';
import { FILE_BYTES_MAX, formatDocument, formatOf, parseDocument } from './document-file.ts';
import { describeMissing, listFamilies } from './list-families.ts';
import { describeFileError } from './document-folder.ts';
import { prepareRetentionWarnings } from './retention-warnings.ts';

type Print = CommandContext['print'];

/** A document before a write. It has no `value` if it was absent, or if `fault` prevented the read. */
interface Previous {
  readonly value?: unknown;
  readonly fault?: string;
}

/** Standard output has only the value, so that `put` accepts it again. */
export function printDocument(document: CurrentDocument, print: Print): void {
  const { source, unreadable } = document;
  const isFresh = source === undefined || ['consul', 'embedded'].includes(source);
  const cause =
    unreadable ?? (isFresh || document.missing === true ? undefined : 'the source of truth is unavailable');
  if (cause !== undefined) printWarnings([`this is the last known value: ${cause}`]);
  if (document.missing === true) printWarnings(describeMissing({ missing: [document] }));
  print(document, formatDocument(document.value));
}

/** @throws {Failure} for an absent document. The message names `--effective` if defaults apply. */
export function readStored(api: ConfigApi, id: DocumentId): Promise<CurrentDocument> {
  return api.get(id).catch((error: Failure) => {
    if (error.reason !== 'document_missing' || implicitDocument(id) === undefined) throw error;
    throw new Failure(`${error.message}; --effective prints the defaults`, error.exitCode, error.reason);
  });
}

/** Without `family`, lists every family except `access`. */
export async function listDocuments(api: ConfigApi, family: string | undefined, print: Print): Promise<void> {
  if (family !== undefined && !isFamily(family)) throw new Failure(describeUnknownFamily(family), EXIT.usage);
  const families = ALL_FAMILIES.filter((name) => name !== 'access');
  const listed =
    family === undefined ? await listFamilies(api, families) : { ...(await api.list(family)), warnings: [] };
  const { documents, unreadable } = listed;
  const warnings = [...listed.warnings, ...describeMissing(listed)];
  for (const warning of warnings) process.stderr.write(asLines([`warning: ${warning}`]));
  const rows = documents.map((one) => [idOf(one), one.version, formatTime(one.atMs), one.by ?? '-']);
  const text = table([['DOCUMENT', 'VERSION', 'TIME', 'AUTHOR'], ...rows]);
  print({ documents, unreadable }, text + asLines(unreadable));
}

/** Reads the value for `put`: the text of `--value`, a file or pipe, or standard input for `-`. */
export async function readValue(file: string | undefined, text: string | undefined): Promise<object> {
  if ((file === undefined) === (text === undefined))
    throw new Failure('put needs one value: a file, "-" for standard input, or --value', EXIT.usage);
  try {
    if (file === undefined) return parseDocument(Buffer.from(text ?? ''));
    const bytes = await buffer(limitSize(file === '-' ? process.stdin : createReadStream(file)));
    return parseDocument(bytes, formatOf(file));
  } catch (error) {
    const source = file === '-' ? 'standard input' : (file ?? '--value');
    throw new Failure(`${source}: ${describeFileError(error)}; nothing was written`);
  }
}

async function* limitSize(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    if (bytes > FILE_BYTES_MAX) throw new Failure(`the input exceeds the limit of ${FILE_BYTES_MAX} bytes`);
    yield chunk;
  }
}

/**
 * Runs a write of one document, and describes its difference.
 * @param known the stored document, if the caller has read it.
 */
export async function runWrite(
  api: ConfigApi,
  id: DocumentId,
  { dryRun = false }: WriteFlags,
  write: () => Promise<WriteResponse>,
  known?: Previous,
): Promise<Outcome> {
  const warnOfRetentions = await prepareRetentionWarnings(api, [id]);
  const previous = known ?? (await readPrevious(api, id));
  const sources = await readInherited(api, [id]);
  const written = await write();
  const { version, changed, value, history } = written;
  if (!changed) return { response: { ...written, diff: [] }, lines: [`${idOf(id)} is unchanged`] };
  warnOfRetentions([written]);
  const diff = listChanges({ ...id, before: previous.value, value }, sources, dryRun);
  const summary = dryRun
    ? `dry run: ${idOf(id)} was not changed`
    : `${value === undefined ? 'deleted' : 'wrote'} ${idOf(id)}, version ${version}`;
  const warnings = history === undefined ? [] : [`warning: ${history}`];
  if (previous.fault !== undefined) warnings.push(`warning: the old values are unknown: ${previous.fault}`);
  const closing = [summary, ...warnings];
  return { response: { ...written, diff }, lines: [...diff, ...closing], summary: closing };
}

/** A failed read must not prevent the write, which may repair an unreadable document. */
async function readPrevious(api: ConfigApi, id: DocumentId): Promise<Previous> {
  try {
    return (await api.find(id)) ?? {};
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return { fault: error.message };
  }
}

export async function showHistory(api: ConfigApi, id: DocumentId, print: Print): Promise<void> {
  const versions = await api.history(id);
  const rows = versions.map(({ version, atMs, by = '-', value, reason = '' }) => {
    return [version, formatTime(atMs), by, value === undefined ? 'delete' : 'put', reason];
  });
  print({ versions }, table([['VERSION', 'TIME', 'AUTHOR', 'ACTION', 'REASON'], ...rows]));
}

function findVersion(id: DocumentId, versions: readonly HistoryRecord[], version?: string): HistoryRecord {
  const found = version === undefined ? versions[0] : versions.find((one) => one.version === version);
  if (found !== undefined) return found;
  const missing = version === undefined ? 'history' : `version ${version} in its history`;
  throw new Failure(`${idOf(id)} has no ${missing}; see "ringwatch config history ${idOf(id)}"`);
}

/** `to` defaults to the newest version, and `from` to the version before that. */
export async function diffVersions(
  api: ConfigApi,
  id: DocumentId,
  [from, to]: readonly (string | undefined)[],
  print: Print,
): Promise<void> {
  const versions = await api.history(id);
  const after = findVersion(id, versions, to);
  const before = from === undefined ? versions[1] : findVersion(id, versions, from);
  const diff = diffLines(before?.value, after.value);
  const header = [`--- ${idOf(id)} ${before?.version ?? '(absent)'}`, `+++ ${idOf(id)} ${after.version}`];
  print({ ...id, from: before ?? null, to: after, diff }, asLines([...header, ...diff]));
}

/** Without `version`, undoes the last change, unless another write follows the lookup. */
export async function rollBack(
  api: ConfigApi,
  id: DocumentId,
  version: string | undefined,
  flags: WriteFlags,
): Promise<WriteResponse> {
  if (version !== undefined && parseVersion(version) === undefined) {
    const remedy = `use a version such as 1-42 from "ringwatch config history ${idOf(id)}"`;
    throw new Failure(`cannot roll back to "${version}"; ${remedy}`, EXIT.usage);
  }
  if (version !== undefined) return api.rollback(id, version, flags);
  const [newest, previous] = await api.history(id);
  if (newest === undefined || previous === undefined)
    throw new Failure(`${idOf(id)} has no earlier version; "ringwatch config delete" removes the document`);
  const ifVersion = flags.ifVersion ?? (newest.value === undefined ? '0-0' : newest.version);
  return api.rollback(id, previous.version, { ...flags, ifVersion });
}
