/** The access rules of a start without `--listen`: all local users read and send, and the owner changes. */
import { join } from 'node:path';
import { ensureOwnerToken, type OwnerToken } from '@ringwatch/deployment/owner';
import { hasSocketOwners, makePrivateFolder } from '@ringwatch/kernel/system';
import type { SecuredSystem } from './listen/secured-system.ts';
import type { App } from './processes/app-bundles.ts';
import type { StartOptions } from './start-options.ts';

export interface LocalAccess extends OwnerToken {
  /**
   * The token file, if the system cannot identify the owner's processes by their connections. Otherwise they
   * send no token, so that a user who takes the port of a stopped app learns none.
   */
  readonly presentedTokenFile: string | undefined;
}

/** Returns undefined if `--listen` or a variable decides the access. */
export async function prepareLocalAccess(
  { data, listen }: StartOptions,
  env: NodeJS.ProcessEnv,
): Promise<LocalAccess | undefined> {
  const isOpenedByHand = Boolean(env['RINGWATCH_LISTEN'] && env['RINGWATCH_INSECURE']);
  if (listen !== undefined || env['RINGWATCH_ACCESS'] || isOpenedByHand) return undefined;
  makePrivateFolder(join(data, 'secrets'), ['access.json', 'tokens']);
  const token = await ensureOwnerToken(data);
  return { ...token, presentedTokenFile: hasSocketOwners() ? undefined : token.tokenFile };
}

/** Returns the values of the CLI's flags with these names, if the owner needs any. */
export function findOperatorFlags(system: {
  readonly secured: SecuredSystem | undefined;
  readonly local: LocalAccess | undefined;
}): { readonly certificates?: string; readonly tokenFile: string } | undefined {
  const tokenFile = system.local?.presentedTokenFile;
  return tokenFile === undefined ? system.secured?.operatorFlags : { tokenFile };
}

/** An agent needs no flag, because it only sends, and serves only its metrics. */
export function listLocalFlags({ accessFile, presentedTokenFile }: LocalAccess, app: App): string[] {
  if (app === 'agent') return [];
  const flags = ['--access', accessFile, '--local-access'];
  if (presentedTokenFile === undefined) return flags;
  flags.push('--member-token-file', presentedTokenFile);
  if (app === 'visualization-gateway') flags.push('--config-sync-token-file', presentedTokenFile);
  return flags;
}
