/** `ringwatch config apply`, and `ringwatch config diff` for a folder. */
import { join } from 'node:path';
import {
  asLines,
  Failure,
  idOf,
  plural,
  type ApplyResponse,
  type ConfigApi,
  type Plan,
} from '@ringwatch/operator-client';
import type { CommandContext } from '../command-context.ts';
import { printSystem, type SystemFlags } from '../system-notice.ts';
import { listChanges } from './change-lines.ts';
import type { Outcome } from './config-output.ts';
import { readInherited, SETTINGS_ID, type DefaultSources } from './document-defaults.ts';
import { readFolder, type FileError } from './document-folder.ts';
import { prepareRetentionWarnings } from './retention-warnings.ts';

export interface ApplyFlags extends SystemFlags {
  readonly dryRun?: boolean;
  readonly prune?: boolean;
  readonly force?: boolean;
  readonly reason?: string;
}

type Print = CommandContext['print'];

/** @throws {Failure} after printing the errors of all files. */
async function planFolder(api: ConfigApi, folder: string, flags: ApplyFlags, print: Print): Promise<Plan> {
  const { families, documents, errors: unreadable, warnings } = readFolder(folder);
  // Deleting the access rules would lock every client out. An unreadable file must not count as a deletion.
  const mayPrune = flags.prune === true && unreadable.length === 0;
  const pruned = mayPrune ? families.filter((family) => family !== 'access') : [];
  const plan = await api.plan(documents, pruned, flags.force);
  const files = new Map(documents.map((document) => [idOf(document), document.file]));
  const reported = new Set(unreadable.map(({ file }) => file));
  const invalid = plan.errors
    .map(({ family, key, ...error }): FileError => {
      return { file: files.get(idOf({ family, key })) ?? join(folder, family, key), ...error };
    })
    .filter(({ file }) => !reported.has(file));
  const errors = [...unreadable, ...invalid].sort((a, b) => a.file.localeCompare(b.file, 'en'));
  if (errors.length === 0) return { ...plan, warnings: [...warnings, ...plan.warnings] };
  const lines = errors.map(({ file, field, detail }) => [file, field, detail].filter(Boolean).join(': '));
  print({ errors }, asLines(lines));
  throw new Failure(`found ${plural(errors.length, 'error')}; nothing was written`);
}

/** Routes inherit from the settings that the same run writes. */
async function readSources(api: ConfigApi, changes: Plan['changes']): Promise<DefaultSources> {
  const settings = changes.find((change) => idOf(change) === idOf(SETTINGS_ID));
  return settings === undefined ? readInherited(api, changes) : { settings: settings.value ?? {} };
}

/** Shows the changed fields of each document. */
export async function applyFolder(
  api: ConfigApi,
  folder: string,
  flags: ApplyFlags,
  print: Print,
): Promise<Outcome> {
  const { dryRun = false } = flags;
  const { changes, unchanged, warnings: planned } = await planFolder(api, folder, flags, print);
  if (changes.some(({ action }) => action === 'delete')) printSystem(flags);
  const warnOfRetentions = await prepareRetentionWarnings(api, changes);
  warnOfRetentions(changes);
  const sources = await readSources(api, changes);
  const { applied, history }: ApplyResponse =
    dryRun || changes.length === 0
      ? { applied: [] }
      : await api.apply(changes, flags.reason).catch((error: Failure) => {
          const remedy = 'run "ringwatch config diff" on the folder to see the remaining changes';
          throw new Failure(`apply failed: ${error.message}; ${remedy}`, error.exitCode, error.reason);
        });
  const warnings = history === undefined ? planned : [...planned, history];
  const counts = ['create', 'update', 'delete'].map((kind) => {
    const count = changes.filter(({ action }) => action === kind).length;
    return dryRun ? `${count} to ${kind}` : `${count} ${kind}d`;
  });
  const titleOf = (change: Plan['changes'][number]): string =>
    `${change.action}${dryRun ? '' : 'd'} ${idOf(change)}`;
  const details = changes.flatMap((change) => [titleOf(change), ...listChanges(change, sources, dryRun)]);
  const closing = [
    ...warnings.map((warning) => `warning: ${warning}`),
    `${counts.join(', ')}, ${unchanged} unchanged${dryRun ? '; nothing was written' : ''}`,
  ];
  return {
    response: { dryRun, changes, applied, unchanged, warnings },
    lines: [...details, ...closing],
    summary: [...changes.map(titleOf), ...closing],
  };
}
