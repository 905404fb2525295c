/** Tells the apps where the joined machines are listed, if a start may have locked them out. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { quoteShell } from '@ringwatch/kernel/text';
import { formatAdvertise } from './listen-option.ts';
import { findMove, readListenRecord } from './listen-record.ts';
import type { Endpoints } from '../endpoints.ts';
import { readLastStart } from '../folder/last-start.ts';
import type { StartOptions } from '../start-options.ts';

/** Returns the flags that repeat a `--listen` which the last start did not save, and this start omits. */
export function recoverListenFlags({ data, named = [] }: StartOptions): string[] {
  const { unsaved = [] } = readLastStart(data) ?? {};
  const former = readListenRecord(data);
  if (former === undefined || !unsaved.includes('listen') || named.includes('listen')) return [];
  const advertised = formatAdvertise(former);
  const hasAdvertise = advertised !== former.address && !named.includes('advertise');
  return ['--listen', former.address, ...(hasAdvertise ? ['--advertise', advertised] : [])];
}

/** Returns the value of `--former-listen` for the brokers and the gateway, if the folder has had the flag. */
export function describeFormerListen(
  { data, listen }: StartOptions,
  env: NodeJS.ProcessEnv,
): string | undefined {
  const accessFile = accessFileIn(data);
  // With these variables, the operator may admit the same agents by hand.
  const isOpenedByHand = Boolean(env['RINGWATCH_LISTEN'] && env['RINGWATCH_ACCESS']);
  const hasListened = existsSync(join(data, 'secrets', 'authority'));
  if (listen !== undefined || isOpenedByHand || !hasListened) return undefined;
  const former = readListenRecord(data) ?? { address: 'ADDRESS', publicHost: 'ADDRESS' };
  const { address } = former;
  const advertised = formatAdvertise(former);
  const advertise = advertised === address ? '' : ` --advertise ${quoteShell(advertised)}`;
  return JSON.stringify({ accessFile, flags: `--listen ${quoteShell(address)}${advertise}` });
}

/** Returns the value of `--former-listen` for the brokers, if any start has changed the address. */
export function describeFormerAddress(data: string, { listen, ports }: Endpoints): string | undefined {
  if (listen === undefined) return undefined;
  const before = readListenRecord(data);
  const move = findMove(before, { ...listen, ports }) ?? before?.move;
  return move && JSON.stringify({ accessFile: accessFileIn(data), flags: move.flags, movedAtMs: move.atMs });
}

function accessFileIn(data: string): string {
  return join(data, 'secrets', 'access.json');
}
